package org.trestle.feature.admin;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.accounts.Account;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.CredentialStrength;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * The XEP-0133 commands that concern the whole server. Only administrators may edit the list of administrators
 * (XEP-0133 4.29), so that a call bridge cannot promote itself. Restart, shutdown and server-wide block lists are not
 * supported; these commands return an error that names an alternative.
 */
final class ServerCommands {
    private final FeatureServices services;
    private final AdminRights rights;

    ServerCommands(FeatureServices services, AdminRights rights) {
        this.services = services;
        this.rights = rights;
    }

    List<AdminCommand> all() {
        List<AdminCommand> commands = new ArrayList<>();
        commands.add(new AdminCommand(
                "edit-admin",
                "Edit Admin List",
                rights::administrator,
                requester -> CredentialStrength.of(services, requester).opensConsole()
                        ? admins()
                        : AdHocStep.refused(CredentialStrength.REFUSAL)));
        String console =
                "stop and start each node on its own host, one at a time, so that the cluster stays " + "available";
        commands.add(absent("restart", "Restart Service", console));
        commands.add(absent("shutdown", "Shut Down Service", console));
        String block = "there is no server-wide block list; each user can block addresses with XEP-0191";
        commands.add(absent("edit-blacklist", "Edit Blacklist", block));
        commands.add(absent("edit-whitelist", "Edit Whitelist", block));
        return commands;
    }

    private AdminCommand absent(String name, String title, String reason) {
        return new AdminCommand(
                name,
                title,
                false,
                rights::administrator,
                requester -> AdHocStep.refused(StanzaError.of(Condition.FEATURE_NOT_IMPLEMENTED, reason)));
    }

    private List<String> now() {
        return services.accounts().list().stream()
                .filter(Account::admin)
                .map(Account::jid)
                .toList();
    }

    private CompletionStage<AdHocStep> admins() {
        return AdminScans.run(this::now).thenCompose(now -> {
            Field field = new Field(
                    "adminjids", Field.Kind.JID_MULTI, "The addresses of the administrators", true, now, List.of());
            return AdminForms.form(
                    "Editing the Administrators",
                    "Accounts that are not in this list lose their administrator rights.",
                    List.of(field),
                    form -> changed(form.values("adminjids")));
        });
    }

    private CompletionStage<AdHocStep> changed(List<String> wanted) {
        Set<String> jids = new LinkedHashSet<>();
        for (String text : wanted) {
            String jid = AdminForms.account(text);
            if (jid == null || !services.accounts().isRegistered(jid)) {
                return AdHocStep.badPayload("there is no registered account " + AdminForms.shortened(text));
            }
            jids.add(jid);
        }
        if (jids.size() > AdminForms.MAX_JIDS) {
            return AdHocStep.badPayload("at most " + AdminForms.MAX_JIDS + " administrators");
        }
        return AdminScans.run(this::now).thenCompose(now -> {
            CompletionStage<Void> all = CompletableFuture.completedFuture(null);
            for (String jid : jids) {
                if (!now.contains(jid)) {
                    all = all.thenCompose(done -> services.accounts().admin(jid, true));
                }
            }
            for (String jid : now) {
                if (!jids.contains(jid)) {
                    all = all.thenCompose(done -> services.accounts().admin(jid, false));
                }
            }
            return AdminForms.reported(all.thenCompose(done -> AdHocStep.done(null)));
        });
    }
}

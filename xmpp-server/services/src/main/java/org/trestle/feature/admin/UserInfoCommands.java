package org.trestle.feature.admin;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.trestle.auth.accounts.LastSeen;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;

/** The commands that show a user's roster, last login and sessions (XEP-0133 4.8 to 4.10). */
final class UserInfoCommands {
    private final FeatureContext context;
    private final FeatureServices services;
    private final Predicate<Jid> managers;

    UserInfoCommands(FeatureContext context, AdminRights rights) {
        this.context = context;
        this.services = context.services();
        this.managers = rights::manager;
    }

    List<AdminCommand> all() {
        return List.of(
                new AdminCommand(
                        "get-user-roster", "Get User Roster", managers, requester -> of("accountjids", this::roster)),
                new AdminCommand(
                        "get-user-lastlogin",
                        "Get User Last Login Time",
                        managers,
                        requester -> of("accountjids", this::lastLogin)),
                new AdminCommand(
                        "user-stats",
                        "Get User Statistics",
                        managers,
                        requester -> of("accountjid", this::statistics)));
    }

    private CompletionStage<AdHocStep> of(String var, Function<BareJid, Element> facts) {
        boolean several = var.endsWith("s");
        Field account = Field.of(
                        several ? Field.Kind.JID_MULTI : Field.Kind.JID_SINGLE, var, "The address of the account")
                .asRequired();
        return AdminForms.form("About a User", "Enter the address of the account.", List.of(account), form -> {
            String jid = AdminForms.account(form.value(var));
            if (jid == null || form.values(var).size() > 1) {
                return AdHocStep.badPayload("exactly one bare JID is required");
            }
            if (!services.accounts().exists(jid)) {
                return AdHocStep.refused(StanzaError.of(Condition.ITEM_NOT_FOUND, "there is no account " + jid));
            }
            return CompletableFuture.completedFuture(new AdHocStep.Done(facts.apply(BareJid.of(jid)), null));
        });
    }

    private Element roster(BareJid account) {
        Element form = DataForm.result(
                        AdminCommand.ADMIN, List.of(Field.result("accountjids", List.of(account.toString()))))
                .element();
        Element.Builder with = Element.of(form.name(), form.namespace()).attribute("type", "result");
        form.children().forEach(with::child);
        return with.child(context.roster(account)).build();
    }

    private Element lastLogin(BareJid account) {
        Instant login =
                LastSeen.of(services.cluster().tables(), account.toString()).login();
        List<String> moments = login == null
                ? List.of()
                : List.of(login.truncatedTo(ChronoUnit.SECONDS).toString());
        return DataForm.result(
                        AdminCommand.ADMIN,
                        List.of(
                                Field.result("accountjids", List.of(account.toString())),
                                Field.result("lastlogin", moments)))
                .element();
    }

    private Element statistics(BareJid account) {
        List<String> resources = new ArrayList<>();
        Set<String> addresses = new LinkedHashSet<>();
        for (Binding binding : services.cluster().directory().bindings(account.toString())) {
            resources.add(binding.resource());
            ConnectedPeer here = services.endpoints().get(binding.session());
            if (here != null && here.connectionPeer().client().getAddress() != null) {
                addresses.add(here.connectionPeer().client().getAddress().getHostAddress());
            }
        }
        List<Field> fields = new ArrayList<>();
        fields.add(Field.result(
                "rostersize",
                List.of(Integer.toString(context.roster(account).children().size()))));
        fields.add(Field.result("onlineresources", resources));
        if (!addresses.isEmpty()) {
            // Only the IP addresses of connections to this node are listed, because those of other nodes are not known
            // here.
            fields.add(Field.result("ipaddresses", List.copyOf(addresses)));
        }
        return DataForm.result(AdminCommand.ADMIN, fields).element();
    }
}

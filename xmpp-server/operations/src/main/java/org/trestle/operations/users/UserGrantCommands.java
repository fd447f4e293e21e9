package org.trestle.operations.users;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.AccessSource;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that show and end everything through which a user has access. They ask each {@link AccessSource}. */
public final class UserGrantCommands {
    private static final String KEEP_MEMBERSHIPS = "--keep-memberships";

    private final NodeContext node;
    private final List<AccessSource> sources;

    private record Overview(String jid, boolean disabled, List<AccessGrant> grants) {}

    private record Ending(String jid, List<AccessGrant> ended, List<AccessGrant> remaining) {}

    public UserGrantCommands(NodeContext node, List<Capability<?>> capabilities) {
        this.node = node;
        this.sources = capabilities.stream()
                .flatMap(capability -> capability.accessSources().stream())
                .toList();
    }

    public static List<CommandDefinition<UserGrantCommands, ?>> definitions() {
        OutputFields<AccessGrant> grant = OutputFields.of(fields -> fields.with(
                        "kind", OutputSchema.TEXT, each -> each.kind().value())
                .with("name", OutputSchema.TEXT, AccessGrant::name)
                .with("detail", OutputSchema.TEXT, AccessGrant::detail));
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp user access",
                        "<jid>",
                        "lists everything through which a user has access: passwords, devices, links, spaces, groups and rooms",
                        OutputFields.<Overview>of(fields -> fields.with("jid", OutputSchema.TEXT, Overview::jid)
                                .with("disabled", OutputSchema.FLAG, Overview::disabled)
                                .with("grants", OutputSchema.list(grant), Overview::grants)
                                .withText(UserGrantCommands::text)),
                        UserGrantCommands::show),
                CommandDefinition.change(
                        "xmpp user end-access",
                        "<jid> [--keep-memberships]",
                        "disables a user and ends all of the user's access; for a stolen account, --keep-memberships keeps its groups, rooms and spaces",
                        OutputFields.<Ending>of(fields -> fields.with("success", OutputSchema.FLAG, ending -> true)
                                .with("ended", OutputSchema.list(grant), Ending::ended)
                                .with("remaining", OutputSchema.list(grant), Ending::remaining)
                                .withText(UserGrantCommands::text)),
                        UserGrantCommands::end));
    }

    private Overview show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(node.cluster(), request);
        String jid = account(request);
        return new Overview(jid, node.accounts().status(jid).disabled(), grantsOf(jid));
    }

    private Ending end(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(node.cluster());
        String jid = account(request);
        List<AccessGrant> ended = new ArrayList<>();
        List<AccessGrant> remaining = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        // The first round begins by disabling the account. The second finds what its sessions have acquired until then.
        for (int round = 0; round < 2; round++) {
            // One name can have several grants of a kind, such as a space's ownership and membership.
            List<AccessGrant> found = grantsOf(jid).stream()
                    .filter(grant -> !seen.contains(key(grant)))
                    .toList();
            for (AccessGrant grant : found) {
                seen.add(key(grant));
                Supplier<CompletionStage<?>> end = grant.end();
                if (end == null || (grant.kind().isMembership() && request.has(KEEP_MEMBERSHIPS))) {
                    if (round == 0 || end != null) {
                        remaining.add(grant);
                    }
                } else {
                    await(grant, end.get());
                    ended.add(grant);
                }
            }
            Await.appliedEverywhere(node.cluster());
        }
        return new Ending(jid, ended, remaining);
    }

    private static String key(AccessGrant grant) {
        return grant.kind() + " " + grant.name();
    }

    private static void await(AccessGrant grant, CompletionStage<?> change) throws ConsoleException {
        try {
            Await.done(change, Await.CHANGE_TIMEOUT);
        } catch (ConsoleException failure) {
            throw new ConsoleException(
                    failure.category(),
                    "cannot end the " + grant.kind().value() + " " + grant.name() + ": " + failure.getMessage()
                            + ". The user still has some access; repeat the command",
                    failure);
        }
    }

    private List<AccessGrant> grantsOf(String jid) throws ConsoleException {
        List<AccessGrant> grants = new ArrayList<>();
        for (AccessSource source : sources) {
            grants.addAll(source.grantsOf(node, jid));
        }
        boolean administrator = node.accounts().revocations().wasDemoted(jid)
                || grants.stream().anyMatch(grant -> grant.kind() == AccessGrant.Kind.ADMINISTRATOR);
        grants.addAll(AdministrativeAccess.grantsOf(node, jid, administrator));
        grants.sort(Comparator.comparing(AccessGrant::kind));
        return grants;
    }

    private String account(ConsoleRequest request) throws ConsoleException {
        String jid = UserNameArguments.bareJid(request);
        if (!node.accounts().exists(jid)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no account " + jid + "; \"xmpp user list\" shows the accounts");
        }
        return jid;
    }

    private static String text(Overview overview) {
        return (overview.disabled() ? overview.jid() + " is disabled and cannot log in\n" : "")
                + lines(overview.grants());
    }

    private static String text(Ending ending) {
        boolean spaces = ending.ended().stream().anyMatch(grant -> grant.kind() == AccessGrant.Kind.SPACE_LINK);
        return "SUCCESS: " + ending.jid() + " is disabled, and this access has ended:\n" + lines(ending.ended())
                + (spaces
                        ? "Send the new links and passcodes to the guests of these spaces; \"space show <space>\" prints them.\n"
                        : "")
                + remaining("This remains, but cannot be used while the account is disabled:\n", ending, false)
                + remaining("This remains and works without the account, so review it:\n", ending, true);
    }

    private static String remaining(String heading, Ending ending, boolean usable) {
        List<AccessGrant> grants = ending.remaining().stream()
                .filter(grant -> grant.kind().worksWithoutAccount() == usable)
                .toList();
        return grants.isEmpty() ? "" : heading + lines(grants);
    }

    private static String lines(List<AccessGrant> grants) {
        return grants.stream()
                .map(grant -> TerminalEscaper.of(String.format(
                                Locale.ROOT,
                                "%-15s : %s%s",
                                grant.kind().value(),
                                grant.name(),
                                grant.detail().isEmpty() ? "" : " (" + grant.detail() + ")"))
                        + "\n")
                .collect(Collectors.joining());
    }
}

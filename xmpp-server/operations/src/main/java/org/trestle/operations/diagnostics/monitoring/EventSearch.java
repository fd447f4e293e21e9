package org.trestle.operations.diagnostics.monitoring;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.trestle.admin.capability.NodeContext;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.operations.diagnostics.journal.BridgeJournal;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.sessions.ClusterQueryResult;
import org.trestle.operations.sessions.UserLog;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Finds the events of a user, a call or a component for {@code xmpp log}. A search blocks. */
final class EventSearch {
    /** Stands for the node in the lines from the journal, which all nodes write together. */
    private static final String CLUSTER = "cluster";

    private final UserLog userLog;
    private final Journal journal;
    private final NodeContext node;

    EventSearch(UserLog userLog, Journal journal, NodeContext node) {
        this.userLog = userLog;
        this.journal = journal;
        this.node = node;
    }

    /** Fails instead of finding nothing if a node has not answered. */
    ActivityReport.Log search(String typed, Instant since, Instant until) throws ConsoleException {
        Jid subject = subjectOf(typed);
        boolean isComponent = subject.local() == null;
        String name = ComponentArguments.name(node.cluster().tables(), subject.domain());
        List<String> addresses = isComponent
                ? Stream.concat(
                                Stream.of(subject.domain()),
                                ComponentAddresses.all(name, node.settings().domainNames()).stream())
                        .distinct()
                        .toList()
                : List.of(subject.bare().toString());
        CompletionStage<ClusterQueryResult<UserLog.Event>> searched = userLog.search(addresses, since, until);
        List<RecentLogLine> lines = new ArrayList<>(isComponent ? journalOf(addresses, since, until) : List.of());
        ClusterQueryResult<UserLog.Event> found = Await.done(searched, Await.CHANGE_TIMEOUT);
        found.found()
                .forEach(event ->
                        lines.add(new RecentLogLine(event.at(), event.node(), "info", event.kind(), event.text())));
        lines.sort(Comparator.comparing(RecentLogLine::at).reversed());
        if (lines.isEmpty()) {
            requireCertainty(subject.bare(), found.unresponsive());
        }
        Instant keptSince = node.timers().now().minus(UserLog.RETENTION);
        return new ActivityReport.Log(
                lines.stream().limit(UserLog.MAX_RESULTS).toList(),
                subject.bare(),
                found.unresponsive(),
                found.total() > found.found().size() || lines.size() > UserLog.MAX_RESULTS,
                until.isBefore(keptSince) || (!since.equals(Instant.MIN) && since.isBefore(keptSince)));
    }

    /** The console has appended the primary domain to a word without "@", which may have named a component instead. */
    private Jid subjectOf(String typed) throws ConsoleException {
        Jid jid = Jid.parse(typed);
        if (jid == null || (jid.local() == null && !namesComponent(jid.domain()))) {
            throw new ConsoleException(
                    "\"" + typed + "\" is neither a call bridge nor the JID of a user or a call, such as"
                            + " alice@example.com or standup@cb1.example.com");
        }
        String word = jid.local();
        boolean mayBeCompleted = word != null
                && jid.domain().equals(node.settings().domain())
                && !node.accounts().exists(jid.bare().toString());
        Jid component = word != null && mayBeCompleted && namesComponent(word) ? Jid.parse(word) : null;
        return component == null ? jid : component;
    }

    /** The events of a deleted component are found by its full address. */
    private boolean namesComponent(String word) {
        return node.callBridges()
                        .isComponent(ComponentArguments.name(node.cluster().tables(), word))
                || node.settings().domainNames().stream().anyMatch(domain -> word.endsWith("." + domain));
    }

    /** A node that fails cannot record what that does to its components, whereas the other nodes' journals do. */
    private List<RecentLogLine> journalOf(List<String> addresses, Instant since, Instant until)
            throws ConsoleException {
        BridgeJournal recorded = Await.done(journal.ofBridges(), Await.CHANGE_TIMEOUT);
        return recorded.lines(addresses).reversed().stream()
                .filter(line -> !line.at().isBefore(since) && !line.at().isAfter(until))
                .map(line -> new RecentLogLine(
                        line.at().truncatedTo(ChronoUnit.MILLIS), CLUSTER, "info", line.type(), line.text()))
                .toList();
    }

    private static void requireCertainty(Jid subject, List<String> unresponsive) throws ConsoleException {
        if (!unresponsive.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "cannot tell whether " + subject + " has events, because " + String.join(", ", unresponsive)
                            + " did not answer, and the other nodes have none; check \"xmpp cluster status\", and try again");
        }
    }
}

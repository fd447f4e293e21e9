package org.trestle.runtime.console;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Keeps all commands from presenting the replicated state of a node without a quorum as a fact. A command is refused while that
 * state is not {@linkplain Cluster#isLoaded loaded}, and otherwise says that it may be outdated. Thread-safe.
 */
public record StateReadGuard(Cluster cluster) {
    /**
     * The commands that concern only this node or its membership, or that diagnose or end an outage. They must work in every
     * state, and say themselves what they do not know. A final asterisk stands for all commands that begin with those words.
     */
    public static final Set<String> EXEMPT_COMMANDS = Set.of(
            "status",
            "support bundle",
            "backup check",
            "backup restore",
            "backup snapshot",
            "dns add *",
            "dns del *",
            "dns flush",
            "dns lookup",
            "node drain",
            "node restart",
            "node restart-slot release",
            "node restart-slot take",
            "node status",
            "node undrain",
            "pki csr",
            "pki inspect",
            "pki list",
            "pki match",
            "pki selfsigned",
            "pki unlock",
            "pki verify",
            "site rejoin",
            "site resume",
            "site takeover",
            "syslog *",
            "turn certs",
            "turn delete public-ip",
            "turn disable",
            "turn drain",
            "turn enable",
            "turn high_capacity_mode",
            "turn listen",
            "turn name",
            "turn public-ip",
            "turn refusals",
            "turn restart",
            "turn status",
            "turn tls",
            "xmpp alarms",
            "xmpp alarms test",
            "xmpp certs",
            "xmpp clock *",
            "xmpp cluster disable",
            "xmpp cluster elections",
            "xmpp cluster enable",
            "xmpp cluster fingerprint",
            "xmpp cluster form",
            "xmpp cluster incidents",
            "xmpp cluster initialize",
            "xmpp cluster join",
            "xmpp cluster journal",
            "xmpp cluster keep-history",
            "xmpp cluster relocate",
            "xmpp cluster remove",
            "xmpp cluster status",
            "xmpp cluster trust",
            "xmpp cluster unfence",
            "xmpp disable",
            "xmpp doctor",
            "xmpp drain",
            "xmpp enable",
            "xmpp listen",
            "xmpp log",
            "xmpp refusals",
            "xmpp reset",
            "xmpp restart",
            "xmpp status");

    /** Returns whether an element of {@link #EXEMPT_COMMANDS} stands for the command with these words. */
    public static boolean matches(String pattern, String words) {
        return pattern.endsWith("*")
                ? words.startsWith(pattern.substring(0, pattern.length() - 1))
                : words.equals(pattern);
    }

    /** Returns the command with a guarded handler, unless it is exempt. */
    public <R> ConsoleCommand<R> applyTo(ConsoleCommand<R> command) {
        return EXEMPT_COMMANDS.stream().anyMatch(pattern -> matches(pattern, command.words()))
                ? command
                : command.withAction(request -> run(command, request));
    }

    private <R> R run(ConsoleCommand<R> command, ConsoleRequest request) throws ConsoleException, IOException {
        if (!cluster.isLoaded()) {
            throw new ConsoleException(ErrorCategory.BUSY, notLoadedReason(cluster));
        }
        String caution = caution(cluster);
        if (caution == null) {
            return command.action().run(request);
        }
        if (command.permission() == ConsoleCommand.Permission.LOOK) {
            request.progress(caution);
            return command.action().run(request);
        }
        // A change fails without a quorum, so a command that succeeds has only shown something, such as a secret.
        R result = command.action().run(request);
        if (!cluster.serving()) {
            request.progress(caution);
        }
        return result;
    }

    /** Returns why a node whose state is not loaded cannot answer. */
    public static String notLoadedReason(Cluster cluster) {
        return (cluster.isForming()
                        ? "this node waits for its cluster, so it has no quorum and none of the cluster's data yet"
                        : "this node has no quorum, and has not loaded the cluster's data")
                + "; run \"xmpp cluster status\"";
    }

    /** Returns the warning that accompanies whatever is read from the state, or null if this node has a quorum. */
    public static @Nullable String caution(Cluster cluster) {
        return cluster.serving()
                ? null
                : "this node has no quorum: showing its last known state"
                        + (cluster.hasServed() ? age(cluster.status()) : ", from before it started")
                        + ", which may be outdated";
    }

    /** Returns the time since the last contact with a majority, as a suffix for a message; empty if unknown. */
    static String age(ClusterStatus status) {
        List<Duration> lastContacts = status.peers().stream()
                .filter(peer -> !peer.id().equals(status.self()))
                .flatMap(peer -> Stream.ofNullable(peer.lastHeard()))
                .sorted()
                .toList();
        // Sorted by recency, the first "others" peers form a majority together with this node. The contact time of the
        // last of them is therefore the last time at which this node was in contact with a majority.
        int others = status.peers().size() / 2;
        return others == 0 || lastContacts.size() < others
                ? ""
                : ", from " + DurationText.format(lastContacts.get(others - 1)) + " ago";
    }
}

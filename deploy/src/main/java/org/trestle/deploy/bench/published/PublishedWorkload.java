package org.trestle.deploy.bench.published;

import java.util.List;
import java.util.Locale;

/** The workloads whose results are published, in the order in which they run. */
enum PublishedWorkload {
    FAILOVER(
            "Failover",
            "--storm-sessions 5000",
            "The node of all sessions is killed. Trestle's clients resume on the other nodes, and the time includes the"
                    + " detection of the crash. The other servers lose their sessions, so their time is that of as many new"
                    + " logins at a running server. Archives are {archives}.",
            new Headline("seconds until all are back", "{title} after a crash: time until all are back", "s")),
    CHAT(
            "Chat",
            "--chat-clients 1000 --warm-up 45 --seconds 6",
            "{chat-clients} clients use TLS and resumption, and archives are {archives}. Each figure covers {seconds} s,"
                    + " after Trestle has warmed up for {warm-up} s.",
            new Headline("saturated, CPU µs/message", "Chat at saturation: CPU per message", "µs"),
            new Headline("300 messages/s, p99 delay in ms", "Chat at 300 messages/s: delay, 99th percentile", "ms"),
            new Headline("resident memory in MiB", "Chat: memory under load", "MiB")),
    MEETINGS(
            "Meetings",
            "--meetings 200 --warm-up 80 --seconds 6",
            "{meetings} rooms of five use WebSocket, TLS and resumption, and archives are {archives}. Each figure covers"
                    + " {seconds} s, after Trestle has warmed up for {warm-up} s.",
            new Headline("saturated, CPU µs/message", "Meetings at saturation: CPU per stanza", "µs"),
            new Headline("300 messages/s, CPU µs/message", "Meetings at 300 stanzas/s: CPU per stanza", "µs"),
            new Headline("300 messages/s, p99 delay in ms", "Meetings at 300 stanzas/s: delay, 99th percentile", "ms")),
    /** This workload is the last one, because it pins the load generator to some of the cores. */
    RELAY(
            "Relay",
            "--seconds 4",
            "One TURN relay on one core forwards UDP packets of 160 bytes for {seconds} s after a warm-up.",
            new Headline("CPU µs/packet", "Relay: CPU per packet", "µs"));

    /**
     * A row of the README's table.
     *
     * @param unit identifies the row in the results
     * @param label may contain {@code {title}}, the title of that row
     */
    record Headline(String unit, String label, String symbol) {}

    final String title;

    /** The published sizes and durations, as options of the benchmark that measures the workload. */
    final String options;

    /** A description in which a placeholder such as {@code {seconds}} stands for a fact in the results. */
    final String conditions;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    final List<Headline> headlines;

    PublishedWorkload(String title, String options, String conditions, Headline... headlines) {
        this.title = title;
        this.options = options;
        this.conditions = conditions;
        this.headlines = List.of(headlines);
    }

    /** Returns the name for {@code --only}, which is also the base name of the result file. */
    String id() {
        return name().toLowerCase(Locale.ROOT);
    }
}

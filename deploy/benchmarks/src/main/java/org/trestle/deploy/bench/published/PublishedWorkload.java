package org.trestle.deploy.bench.published;

import java.util.Locale;
import org.trestle.deploy.bench.bulk.BulkBench;
import org.trestle.deploy.bench.paired.PairedBench;
import org.trestle.deploy.bench.paired.ShippedBench;
import org.trestle.deploy.bench.pause.ClientPauseBench;
import org.trestle.deploy.bench.pause.PauseBench;
import org.trestle.deploy.bench.size.SizeBench;
import org.trestle.deploy.bench.stress.NeighborBench;
import org.trestle.deploy.bench.stress.StressBench;

/** The workloads whose results are published, in the order in which they run. */
enum PublishedWorkload {
    PAUSES("Pauses", "--samples 3", PauseBench.CONDITIONS),
    DIRECT("Pauses of a direct bridge", "--samples 3", PauseBench.DIRECT_CONDITIONS),
    CLIENTS("Pauses of real clients", "--samples 3", ClientPauseBench.CONDITIONS),
    PAIRED("The previous release", "--rate 50 --seconds 12 --samples 3", PairedBench.CONDITIONS),
    SHIPPED("The shipped options", "--warm-up 60 --seconds 8 --samples 5", ShippedBench.CONDITIONS),
    FAILOVER(
            "Failover",
            "--only storm,warm-storm --servers trestle,ejabberd-cluster --storm-sessions 5000 --warm-up 40 --samples 5",
            "A node is killed, which in the first row has all sessions. Trestle's clients resume on the other nodes, and the time includes the"
                    + " detection of the crash. The ejabberd cluster would lose its sessions, so its time is that of as many new"
                    + " logins. Archives are {archives}."),
    CHAT(
            "Chat",
            "--only chat,growth --chat-clients 1000 --warm-up 40 --seconds 6 --samples 5",
            "{chat-clients} clients use TLS and resumption, and archives are {archives}. Each figure covers {seconds} s,"
                    + " after Trestle has warmed up for {warm-up} s."),
    MEMORY(
            "Memory with equal work",
            "--only memory --chat-clients 1000 --seconds 30",
            "The clients of [the chat](#chat) offer each server 300 messages/s for {seconds} s after its start."),
    MEETINGS(
            "Meetings",
            "--only meetings,growth,rooms --meetings 200 --warm-up 120 --seconds 6 --samples 5",
            "{meetings} rooms of five use WebSocket, TLS and resumption, and archives are {archives}. Each figure covers"
                    + " {seconds} s, after Trestle has warmed up for {warm-up} s."),
    BRIDGE(
            "Call bridge",
            "--only bridge --no-archives --bridge-clients 500 --accounts 500 --warm-up 40 --seconds 3 --samples 5",
            "A component on the first node exchanges stanzas with {bridge-clients} clients on the other nodes, which use TLS and"
                    + " resumption. Each figure covers {seconds} s, after Trestle has warmed up for {warm-up} s."),
    OFFICE(
            "Office",
            "--only office --accounts 250 --department 250 --warm-up 30 --samples 5",
            "{accounts} users log in, fetch their rosters and become available, in departments of {department} who are each"
                    + " other's contacts."),
    SIZES("Recommended sizes", "--department 50 --seconds 30", SizeBench.CONDITIONS),
    BULK("Bulk operations", "--accounts 20000 --samples 3", BulkBench.CONDITIONS),
    REGRESSIONS(
            "Large rooms, the edge and failover time",
            "--warm-up 15 --seconds 6 --samples 3",
            "The workloads run one after another on the same three nodes, with archives. The first two cover {seconds} s, after a"
                    + " warm-up of {warm-up} s."),
    STRESS(
            "Slow disks, overload and many event loops",
            "--meetings 100 --warm-up 120 --seconds 60 --samples 3",
            StressBench.CONDITIONS),
    NEIGHBOR("Busy neighbors", "--warm-up 50 --seconds 30", NeighborBench.CONDITIONS),
    /** This workload is the last one, because it pins the load generator to some of the cores. */
    RELAY(
            "Relay",
            "--seconds 4 --samples 5",
            "One TURN relay on one core forwards UDP packets of 160 bytes for {seconds} s after a warm-up.");

    final String title;

    /** The published sizes and durations, as options of the benchmark that measures the workload. */
    final String options;

    /** A description in which a placeholder such as {@code {seconds}} stands for a fact in the results. */
    final String conditions;

    PublishedWorkload(String title, String options, String conditions) {
        this.title = title;
        this.options = options;
        this.conditions = conditions;
    }

    boolean needsBaseline() {
        return this == PAIRED || this == SHIPPED;
    }

    /** Returns the name for {@code --only}, which is also the base name of the result file. */
    String id() {
        return name().toLowerCase(Locale.ROOT);
    }
}

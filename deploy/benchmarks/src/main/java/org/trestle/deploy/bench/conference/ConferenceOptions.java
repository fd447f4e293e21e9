package org.trestle.deploy.bench.conference;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;

/** The workloads, sizes and durations of {@code deploy/bench conference}. */
record ConferenceOptions(
        List<String> workloads,
        boolean archives,
        int samples,
        int seconds,
        int warmUpSeconds,
        int minuteSeconds,
        int meetings,
        int chatClients,
        int bridgeClients,
        int stormSessions,
        int idleClients,
        int rooms,
        List<String> scaleServers) {

    private static final int MAX_IDLE_CLIENTS = 100_000;
    /**
     * The number of file descriptors that the load generator and a server each need in addition to those for client
     * connections.
     */
    private static final int SPARE_DESCRIPTORS = 1000;

    static ConferenceOptions parse(BenchmarkArguments arguments) {
        return new ConferenceOptions(
                arguments.choices(
                        "--only",
                        "meetings",
                        "chat",
                        "memory",
                        "growth",
                        "bridge",
                        "office",
                        "rooms",
                        "storm",
                        "fast-storm",
                        "bridge-storm",
                        "warm-storm",
                        "scale"),
                archives(arguments),
                arguments.number("--samples", 1, 1),
                arguments.number("--seconds", 30, 1),
                arguments.number("--warm-up", 240, 0),
                arguments.number("--minute", 60, 1),
                arguments.number("--meetings", 200, 1),
                arguments.number("--chat-clients", 1000, 2),
                arguments.number("--bridge-clients", 500, 1),
                arguments.number("--storm-sessions", 10_000, 1),
                arguments.number("--idle-clients", possibleClients(), 10),
                arguments.number("--rooms", 20_000, 0),
                arguments.choices("--scale-servers", "trestle", "prosody", "ejabberd"));
    }

    private static boolean archives(BenchmarkArguments arguments) {
        boolean requested = arguments.flag("--archives");
        return !arguments.flag("--no-archives") || requested;
    }

    private static int possibleClients() {
        long descriptors = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
        return (int) Math.min(MAX_IDLE_CLIENTS, descriptors - SPARE_DESCRIPTORS);
    }

    boolean runs(String workload) {
        return workloads.contains(workload);
    }

    /**
     * Returns the warm-up time of the chat workload. It is shorter if the meetings workload runs first, because that
     * warms up most of the same server code.
     */
    int chatWarmUpSeconds() {
        return runs("meetings") ? warmUpSeconds / 6 : warmUpSeconds;
    }
}

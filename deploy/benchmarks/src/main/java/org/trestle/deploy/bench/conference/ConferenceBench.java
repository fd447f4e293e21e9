package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdCluster;
import org.trestle.deploy.bench.server.EjabberdServer;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The entry point of {@code deploy/bench conference}. */
public final class ConferenceBench {
    public static final ComparisonBenchmark PAGE = new ComparisonBenchmark(
            "conference", "Conferencing benchmark: meetings, chat, reconnect storm and scale", """
            Message archives were {archives} on all servers. Trestle's figures are sums over its nodes. Each traffic figure \
            covers {seconds} s, and Trestle warmed up for {warm-up} s before the meetings and {chat-warm-up} s before the chat. \
            One fsync took {fsync} ms.""", """
              --servers LIST     servers, separated by commas: trestle, prosody, ejabberd, ejabberd-cluster (default all)
              --only LIST        workloads: meetings, chat, memory, bridge, office, rooms, storm, fast-storm, bridge-storm, warm-storm, scale, and growth,
                                 which repeats the selected meetings and chat on Trestle with ten times the rooms and clients (default all)
              --no-archives      archive no messages; --archives, the default, archives them on all servers
              --baseline DIR     also measure three nodes of the distribution in DIR, such as an earlier release
              --baseline-name N  the heading of that column (default Baseline)
              --samples N        samples of each workload, for which the servers take turns (default 1)
              --seconds N        duration of each measurement (default 30)
              --warm-up N        Trestle's warm-up in seconds; at least 120 also measures the first two minutes (default 240)
              --minute N         the length of those minutes in seconds, for trials (default 60)
              --accounts N       accounts that the clients share (default 1000)
              --meetings N       rooms of five participants (default 200)
              --chat-clients N   clients that chat (default 1000)
              --bridge-clients N clients of the call bridge (default 500)
              --department N     users who are each other's contacts in the office; it must divide --accounts (default 250)
              --storm-sessions N sessions whose node is killed (default 10000)
              --idle-clients N   idle clients (default as many as the descriptor limit allows, at most 100000)
              --rooms N          rooms that the idle clients create (default 20000)
              --scale-servers LIST  servers that run the workload scale, which takes the longest (default all)
            """);

    private ConferenceBench() {}

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        PAGE.main(arguments, ConferenceBench::plan);
    }

    public static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        ConferenceOptions options = ConferenceOptions.parse(arguments);
        int accounts = arguments.number("--accounts", XmppBenchmarkServer.USERS, 1);
        int department = arguments.number("--department", 250, 2);
        if (options.runs("office") && accounts % department != 0) {
            throw new IllegalArgumentException("--accounts must be a multiple of --department");
        }
        // Only the office has contacts. The other workloads send no broadcast presence, and fetch no roster.
        ServerSettings settings = new ServerSettings(
                false,
                options.archives() ? ServerSettings.Archives.DEFAULT_STORE : ServerSettings.Archives.OFF,
                0,
                accounts,
                options.runs("office") ? department : 0);
        List<XmppBenchmarkServer> servers = new ArrayList<>();
        String baseline = arguments.text("--baseline", "");
        String baselineName = arguments.text("--baseline-name", "Baseline");
        if (!baseline.isEmpty() && options.samples() > 1) {
            throw new IllegalArgumentException("--baseline needs --samples 1, because both builds use the same ports");
        }
        if (!baseline.isEmpty()) {
            servers.add(new TrestleXmppServer(
                    baselineName, Path.of(baseline).toAbsolutePath(), scratch.resolve("baseline"), 3, settings));
        }
        for (String name : arguments.choices("--servers", "trestle", "prosody", "ejabberd", "ejabberd-cluster")) {
            Path directory = scratch.resolve(name);
            servers.add(
                    switch (name) {
                        case "trestle" -> new TrestleXmppServer(distribution, directory, 3, settings);
                        case "prosody" -> new ProsodyServer(directory, settings);
                        case "ejabberd" -> new EjabberdServer(directory, settings);
                        default -> new EjabberdCluster(directory, settings);
                    });
        }
        return () -> measure(servers, options, HostDescription.fsyncMillis(scratch));
    }

    private static Results measure(List<XmppBenchmarkServer> servers, ConferenceOptions options, double fsyncMillis)
            throws IOException {
        List<Workload<XmppBenchmarkServer>> workloads = new ArrayList<>();
        if (options.runs("memory")) {
            workloads.add(new EqualWorkMemoryWorkload(options.chatClients(), options.seconds()));
        }
        if (options.runs("meetings")) {
            workloads.add(new MeetingsWorkload(options));
        }
        if (options.runs("chat")) {
            workloads.add(new ChatWorkload(options));
        }
        if (options.runs("bridge")) {
            workloads.add(new BridgeWorkload(options));
        }
        if (options.runs("office")) {
            workloads.add(new OfficeWorkload(options));
        }
        if (options.runs("rooms")) {
            workloads.add(new RoomCreationWorkload(options.meetings() * SimulatedMeeting.PARTICIPANTS));
        }
        // The reconnect storm kills one of the three nodes, so any workload added after it must start a new server.
        if (options.runs("storm")) {
            workloads.add(new ReconnectStormWorkload(options.stormSessions(), false));
        }
        if (options.runs("fast-storm")) {
            workloads.add(new ReconnectStormWorkload(options.stormSessions(), true));
        }
        if (options.runs("bridge-storm")) {
            workloads.add(new ReconnectStormWorkload(options.stormSessions(), false, true));
        }
        if (options.runs("warm-storm")) {
            workloads.add(new WarmStormWorkload(options));
        }
        if (options.runs("scale")) {
            workloads.add(
                    new ClientAndRoomMemoryWorkload(options.idleClients(), options.rooms(), options.scaleServers()));
        }
        BenchmarkRunner runner = new BenchmarkRunner(System.out);
        Results results = options.samples() == 1
                ? runner.run(servers, workloads, 1)
                : runner.interleave(servers, workloads, options.samples());
        ServerSettings settings = servers.get(0).settings();
        results.note("accounts", String.format(Locale.ROOT, "%,d", settings.users()));
        results.note("department", settings.department());
        results.note("bridge-clients", options.bridgeClients());
        results.note("archives", options.archives() ? "on" : "off");
        results.note("meetings", options.meetings());
        results.note("chat-clients", String.format(Locale.ROOT, "%,d", options.chatClients()));
        results.note("seconds", options.seconds());
        results.note("warm-up", options.warmUpSeconds());
        results.note("chat-warm-up", options.chatWarmUpSeconds());
        results.note("fsync", String.format(Locale.ROOT, "%.1f", fsyncMillis));
        return results;
    }

    static List<PerformanceTarget> relativeToPeers(double share) {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, share, "Prosody", "ejabberd"));
    }

    static List<PerformanceTarget> atMost(double limit) {
        return List.of(PerformanceTarget.atMost(TrestleXmppServer.THREE_NODES, limit));
    }
}

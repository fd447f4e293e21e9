package org.trestle.deploy.clients;

import static org.trestle.deploy.bench.server.TrestleXmppServer.THREE_NODES;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.function.Function;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.pause.ClientPauseBench;
import org.trestle.deploy.bench.pause.ClientSetup;
import org.trestle.deploy.clients.FailoverSite.Fault;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** Measures one cluster for {@link ClientPauseBench}, which alone starts this program. */
final class ClientPauseMeasurement {
    private final Results results = new Results();
    private final FailoverSite site;

    private ClientPauseMeasurement(FailoverSite site) {
        this.site = site;
    }

    /** The arguments are a directory for the files and the results, a {@link ClientSetup}, and the number of power losses. */
    public static void main(String[] arguments) throws Exception {
        PrintStream parent = System.out;
        System.setOut(System.err);
        Path directory = Path.of(arguments[0]);
        ClientSetup setup = ClientSetup.valueOf(arguments[1]);
        int status = 1;
        try (FailoverSite site = new FailoverSite()) {
            site.start(kind(setup), directory);
            parent.println(ClientPauseBench.STARTED);
            Results results = new ClientPauseMeasurement(site).run(setup, Integer.parseInt(arguments[2]));
            BenchmarkRunner.writeResults(directory, ClientPauseBench.RESULTS, results);
            status = 0;
        } catch (Exception | AssertionError failed) {
            failed.printStackTrace();
        }
        System.exit(status);
    }

    private static Function<FailoverSetup.Machines, FailoverSetup> kind(ClientSetup setup) {
        return switch (setup) {
            case DNS -> FailoverSetup.DnsOnly::new;
            case HAPROXY -> FailoverSetup.Haproxy::new;
            case EDGE -> FailoverSetup.Edge::new;
            case FLOATING -> FailoverSetup.FloatingAddresses::new;
        };
    }

    private Results run(ClientSetup setup, int powerLosses) throws Exception {
        results.note("gajim", version("gajim"));
        results.note("dino", version("dino-im"));
        String title = setup.powerLossTitle();
        try {
            for (int i = 0; i < powerLosses; i++) {
                measure(Fault.POWER_LOSS, title);
            }
            title = setup.crashTitle();
            measure(Fault.CRASH, title);
        } catch (Exception | AssertionError failed) {
            failed.printStackTrace();
            String reason =
                    String.valueOf(failed.getMessage()).lines().findFirst().orElse("");
            results.fail(THREE_NODES, title, ResultUnits.GAJIM_PAUSE, reason);
        }
        return results;
    }

    private void measure(Fault fault, String title) throws Exception {
        DesktopTraffic.Count before = site.traffic().count();
        site.inject(fault)
                .forEach((peer, pause) -> results.add(
                        THREE_NODES, title, ClientSetup.pauseOf(peer), new Sample(pause.toMillis() / 1e3, "")));
        DesktopTraffic.Count after = site.traffic().count();
        String sent = "of " + (after.sent() - before.sent());
        results.add(THREE_NODES, title, ResultUnits.LOST, new Sample(after.lost() - before.lost(), sent));
        results.add(THREE_NODES, title, ResultUnits.REPEATED, new Sample(after.repeated() - before.repeated(), ""));
    }

    private static String version(String debianPackage) throws Exception {
        return Shell.run(
                "dpkg-query",
                "--admindir=" + Programs.built("desktop-image") + "/var/lib/dpkg",
                "--showformat=${source:Upstream-Version}",
                "--show",
                debianPackage);
    }
}

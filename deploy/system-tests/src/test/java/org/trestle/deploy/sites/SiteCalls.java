package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.trestle.deploy.bench.sites.SiteNetwork;
import org.trestle.deploy.bench.sites.SiteNetwork.Host;
import org.trestle.deploy.edge.HostService;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.PageScript;

/** An edge and a call bridge in each of {@link TwoSites}, and calls in real browsers that depend on one site. */
final class SiteCalls implements AutoCloseable {
    private static final String MEDIA = System.getProperty("trestle.media", "auto");

    private final TwoSites sites;
    private final Host guest;
    private final Host office;
    private final Map<String, Services> services = new HashMap<>();
    private int calls;

    private record Services(Host edgeHost, HostService edge, BridgeProcess bridge) {}

    SiteCalls(TwoSites sites) throws IOException {
        PageScript.need();
        Programs.need("pulseaudio", "parec");
        this.sites = sites;
        guest = sites.network.addHost(SiteNetwork.USERS, "guest");
        office = sites.network.addHost(SiteNetwork.USERS, "office");
    }

    /** Starts and enrolls the edges, and configures the bridges. */
    void install() throws IOException, InterruptedException {
        for (String site : TwoSites.SITES) {
            NodeProcess node = sites.nodesIn(site).get(0);
            Host host = sites.network.addHost(site, edgeName(site));
            Path data = node.directory().resolveSibling(host.name());
            Path config = Files.writeString(
                    Path.of(data + ".conf"), """
                    trestle { site = %s, edge { data = "%s", inner = %s, outer = %3$s }, turn.peers.allow = ["%s"] }
                    """.formatted(site, data, host.address(), sites.network.network()));
            String[] instructions = Shell.run(
                            HostService.command(host.wrapper(), List.of("edge", "init", "--config", config.toString()))
                                    .toArray(String[]::new))
                    .split("\\s+");
            HostService edge = new HostService(
                    sites.asService(host, "trestle-edge.service"),
                    Path.of(data + ".log"),
                    "edge",
                    "run",
                    "--config",
                    config.toString());
            BridgeProcess bridge = new BridgeProcess(
                    node,
                    "bridge-" + site,
                    "trestle { site = " + site + ", bridge.media = " + MEDIA + " }",
                    sites.asService(sites.host(node), "trestle-bridge.service"));
            services.put(site, new Services(host, edge, bridge));
            edge.start();
            edge.awaitReady();
            String token = instructions[instructions.length - 1];
            node.command("edge", "add", host.name(), host.address(), token, "--publish", host.address());
        }
    }

    /**
     * Holds a call during a fault, and returns the milliseconds from the fault until both participants hear and see each
     * other again. The call's bridge is in the victim site, and so are the edge and the relay of one participant. The
     * other participant is connected to a node in the other site.
     *
     * @param fault must return as soon as the fault has begun
     */
    long holdCall(String victim, PageScript.Action fault) throws Exception {
        String survivor = TwoSites.otherSite(victim);
        NodeProcess node = sites.nodesIn(survivor).get(0);
        startEdges(node);
        // The other site's edge and bridge are unavailable while the participants join, so that they choose the
        // victim's.
        node.command("edge", "drain", edgeName(survivor));
        services.values().forEach(each -> each.bridge.kill());
        startBridge(victim);
        String callId = Integer.toString(1000 + ++calls);
        String space = node.command("space", "add", "Call " + callId, "--call-id", callId, "--passcode", "none");
        String path =
                "/join/" + callId + space.substring(space.indexOf("?secret=")).split("\\s")[0];
        PageScript.Action completeOtherSite = () -> {
            node.command("edge", "undrain", edgeName(survivor));
            startBridge(survivor);
        };
        List<String> steps = PageScript.run(
                guest.wrapper(),
                "site-loss.mjs",
                Map.of("no_proxy", "*"),
                Map.of("COMPLETE THE OTHER SITE", completeOtherSite, "FAIL THE SITE", fault),
                "https://" + of(victim).edgeHost.address() + path,
                "https://" + node.address() + ":" + node.sharedPort() + path,
                String.join(" ", office.wrapper()));
        String last = steps.isEmpty() ? "" : steps.get(steps.size() - 1);
        assertTrue(last.matches("\\d+ ms"), steps::toString);
        return Long.parseLong(last.split(" ")[0]);
    }

    private void startEdges(NodeProcess node) throws IOException {
        for (Services each : services.values()) {
            if (!each.edge.isRunning()) {
                each.edge.start();
                each.edge.awaitReady();
            }
        }
        Await.untilTrue(Await.TIMEOUT, () -> "all tunnels are up: " + node.tryCommand("edge", "status"), () -> {
            AdminSocket.Answer answer = node.tryCommand("edge", "status", "--check");
            return answer != null && answer.succeeded();
        });
    }

    private void startBridge(String site) throws IOException {
        of(site).bridge.start();
        of(site).bridge.awaitReady();
    }

    /** Sends SIGKILL to the edge and the bridge of a site. */
    void kill(String site) {
        of(site).edge.kill();
        of(site).bridge.kill();
    }

    private Services of(String site) {
        return Objects.requireNonNull(services.get(site), site);
    }

    private static String edgeName(String site) {
        return "edge-" + site;
    }

    @Override
    public void close() {
        services.keySet().forEach(this::kill);
    }
}

package org.trestle.deploy.edge;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.support.Programs;

/**
 * The base of the scenario classes. The scenarios of one class share a site, which is set up by following the tutorial and is
 * repaired before each scenario. {@code -Dtrestle.keep=true} keeps its directory, with all logs.
 *
 * <p>A guest must resume within 3 s after the loss of a node. After that of an edge, it must resume within 5 s, and have video within 10 s.
 */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.MethodName.class)
abstract class EdgeScenarios {
    /** The tag of the scenarios that only {@code deploy/edge-scenarios} runs. */
    static final String EXTENDED = "extended";

    /** The user whom the tutorial adds. */
    static final String USER = "alice";

    DmzSite site;
    DmzNetwork network;

    /** The join link of the tutorial's space, with the public name. */
    String link;

    private @Nullable GuestBrowser outside;
    private @Nullable GuestBrowser inside;
    private final List<AutoCloseable> resources = new ArrayList<>();

    @BeforeAll
    @Timeout(600)
    void followTheTutorial() throws IOException {
        Programs.need("ip", "ss", "nft", "openssl");
        // The path must be short, because a socket path is limited to 107 characters.
        Path directory = Files.createTempDirectory("trestle-edge-");
        if (System.getProperty("trestle.keep") == null) {
            resources.add(() -> DmzNetwork.execute("rm", "-r", directory.toString()));
        } else {
            System.out.println("the logs are in " + directory);
        }
        site = new DmzSite(directory);
        resources.add(site);
        network = site.network;
        site.build();
        link = EdgeTutorial.follow(site);
        site.awaitHealthy();
        site.publishInside(site.insideRecords());
    }

    @BeforeEach
    void repair() throws IOException {
        site.repair();
    }

    @AfterAll
    void close() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    void addUser(String name) {
        site.console("xmpp user add " + name + "@" + DmzSite.DOMAIN + " --password-file -");
    }

    /** Returns a client on the internet that connects to an edge. */
    OutsideClient through(String edge) {
        return new OutsideClient(network.testAddress(Segment.INTERNET), site.publicAddress(edge));
    }

    /** Joins from the internet, with the public name. */
    GuestBrowser.Guest joinOutside(String name, String parameters) throws IOException {
        if (outside == null) {
            outside = new GuestBrowser(network.on(DmzNetwork.GUEST), site.directory.resolve("guest.log"));
            resources.add(outside);
        }
        return outside.join(name, link + parameters);
    }

    /** Joins from the inside network, with the name of the nodes. */
    GuestBrowser.Guest joinInside(String name) throws IOException {
        if (inside == null) {
            inside = new GuestBrowser(network.on(DmzNetwork.OFFICE), site.directory.resolve("office.log"));
            resources.add(inside);
        }
        return inside.join(name, insideLink());
    }

    String insideLink() {
        return link.replace(DmzSite.PUBLIC_NAME, DmzSite.INSIDE_NAME + ":8443");
    }

    /** Returns the established TCP connections of a host that match a filter of {@code ss}, one per line. */
    List<String> connections(String host, String filter) {
        return network.run(host, "ss", "-Htn", "state", "established", filter)
                .lines()
                .toList();
    }
}

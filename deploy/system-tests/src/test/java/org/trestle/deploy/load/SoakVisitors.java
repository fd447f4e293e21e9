package org.trestle.deploy.load;

import java.io.IOException;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bridge.PlainComponent;
import org.trestle.deploy.hostile.BystanderFeatures;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RelayedCall;

/**
 * The part of a soak run's traffic that never repeats a name: accounts, sessions, rooms, participants of calls, relay
 * allocations and components come and go, so whatever a node keeps for them accumulates. Half of them leave without notice.
 */
final class SoakVisitors implements AutoCloseable {
    enum Activity {
        ACCOUNT,
        ROOM,
        CALL,
        RELAY,
        COMPONENT
    }

    private static final String CALL_ID = "123000123";
    private static final int VISITS_PER_COMPONENT = 5;
    private static final int LOCK_ROWS = 1024;
    private static final int USED_LOCK_ROWS = 16;

    private final ProcessCluster cluster;
    private final String source;
    private final BridgeProcess bridge;
    private final Map<Activity, Integer> completed = Collections.synchronizedMap(new EnumMap<>(Activity.class));
    private int visits;
    private int names;

    /** @param source the address from which the visitors reach the nodes */
    SoakVisitors(ProcessCluster cluster, String source) throws IOException {
        this.cluster = cluster;
        this.source = source;
        cluster.node(1).command("space", "add", "Soak", "--call-id", CALL_ID, "--passcode", "none");
        bridge = new BridgeProcess(cluster.node(1), "calls", "trestle.bridge.media = mesh", List.of());
        bridge.start();
        bridge.awaitReady();
    }

    /** Returns how often an activity has succeeded. One that meets a fault fails, and is not repeated. */
    int completed(Activity activity) {
        return completed.getOrDefault(activity, 0);
    }

    void visit() {
        NodeProcess node = cluster.nodes().get(++visits % cluster.nodes().size());
        String name = nextName();
        try {
            if (visits % VISITS_PER_COMPONENT == 1) {
                useComponent(node, name);
            }
            useAccount(node, name);
        } catch (IOException | AssertionError failure) {
            System.out.println("soak: " + name + " on " + node + " has failed: "
                    + String.valueOf(failure.getMessage()).lines().findFirst().orElse(""));
        }
    }

    /**
     * The store's optimistic locks are 1,024 rows, among which it hashes the accounts. These names share a few of them,
     * because filling them all would look like a leak for hours.
     */
    private String nextName() {
        String name;
        do {
            name = "visitor" + ++names;
        } while (Math.floorMod((name + "@" + ProcessCluster.DOMAIN).hashCode(), LOCK_ROWS) >= USED_LOCK_ROWS);
        return name;
    }

    private void useAccount(NodeProcess node, String name) throws IOException {
        node.commandWithInput(name + "\n", "xmpp", "user", "add", name, "--password-file", "-");
        try (RawClient client = RawClient.tls(node, source)) {
            client.login(ProcessCluster.DOMAIN, name, name);
            client.write("<enable xmlns='urn:xmpp:sm:3' resume='true'/><presence/>");
            count(Activity.ACCOUNT);

            String room = name + "@conference." + ProcessCluster.DOMAIN;
            client.write("<presence to='" + room + "/me'><x xmlns='http://jabber.org/protocol/muc'/></presence>"
                    + "<message type='groupchat' to='" + room + "'><body>hello</body></message>");
            client.await("<body>hello<");
            count(Activity.ROOM);

            BystanderFeatures.joinCall(client, CALL_ID);
            count(Activity.CALL);

            useRelay(node, client);
            if (visits % 2 == 0) {
                client.write("</stream:stream>");
                client.await("</stream:stream>");
            }
        } finally {
            // The node of the visit may have failed meanwhile.
            for (NodeProcess any : cluster.nodes()) {
                AdminSocket.Answer answer = any.tryCommand("xmpp", "user", "del", name);
                if (answer != null && answer.succeeded()) {
                    break;
                }
            }
        }
    }

    private void useRelay(NodeProcess node, RawClient client) throws IOException {
        client.write(BystanderFeatures.iq("get", ProcessCluster.DOMAIN, "<services xmlns='urn:xmpp:extdisco:2'/>"));
        String relay = client.await("<service [^>]*password=[^>]*>");
        try (RelayedCall allocation = RelayedCall.open(
                node, RawClient.attribute(relay, "username"), RawClient.attribute(relay, "password"))) {
            if (allocation.code() == 0) {
                count(Activity.RELAY);
            }
        }
    }

    private void useComponent(NodeProcess node, String name) throws IOException {
        String secret = cluster.addBridge(node, name);
        try (PlainComponent component = new PlainComponent()) {
            String domain = name + "." + ProcessCluster.DOMAIN;
            component.connect(
                    cluster.components(cluster.nodes().indexOf(node) + 1), domain, secret, stanza -> {}, reason -> {});
            component.send("<presence from='" + domain + "' to='person0@" + ProcessCluster.DOMAIN + "'/>");
            count(Activity.COMPONENT);
        } finally {
            node.tryCommand("xmpp", "callbridge", "del", name);
        }
    }

    private void count(Activity activity) {
        completed.merge(activity, 1, Integer::sum);
    }

    @Override
    public void close() {
        bridge.close();
    }
}

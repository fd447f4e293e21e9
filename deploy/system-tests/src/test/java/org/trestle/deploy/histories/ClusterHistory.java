package org.trestle.deploy.histories;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bridge.ArchiveReader;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Adds what the nodes log and store to a history. */
public final class ClusterHistory {
    public static final String ROOM = "talk@conference." + ProcessCluster.DOMAIN;

    private static final Pattern SELF = Pattern.compile("\"self\":\"(\\w+)\"");
    private static final Pattern LOST = Pattern.compile("node=(\\w+) is lost: (?!it has stopped)");

    private ClusterHistory() {}

    /** Records fencing and lost nodes, including those that a slow machine causes. */
    public static void recordLogs(List<NodeProcess> nodes, long leaseMillis, HistoryFile history) {
        Map<String, String> names = new HashMap<>();
        for (NodeProcess node : nodes) {
            String status = node.command("xmpp", "cluster", "status", "--json");
            names.put(SELF.matcher(status).results().findFirst().orElseThrow().group(1), node.name());
        }
        for (NodeProcess node : nodes) {
            node.listen(line -> {
                Matcher lost = LOST.matcher(line);
                if (lost.find()) {
                    history.write("log", names.get(lost.group(1)), EventType.FAILS);
                } else if (line.contains(" fenced: ")) {
                    history.write("log", node.name(), EventType.FENCES, Long.toString(leaseMillis));
                }
            });
        }
    }

    /** Makes new rooms public, so that {@link #readArchives} need not join the room. */
    public static void publishRooms(NodeProcess node) {
        node.command("xmpp", "room", "defaults", "set", "--public", "on");
    }

    /** Reads the archives of the users and of the room through each node. */
    public static void readArchives(List<NodeProcess> nodes, List<String> users, HistoryFile history)
            throws InterruptedException {
        for (NodeProcess node : nodes) {
            InetSocketAddress address = new InetSocketAddress(node.address(), node.clientPort());
            for (String name : users) {
                String account = name + "@" + ProcessCluster.DOMAIN;
                try (ArchiveReader reader =
                        new ArchiveReader(account, "password of " + name, address, node.name(), history)) {
                    reader.read(account);
                    if (name.equals(users.get(0))) {
                        reader.read(ROOM);
                    }
                }
            }
        }
    }
}

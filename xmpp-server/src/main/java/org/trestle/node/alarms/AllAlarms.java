package org.trestle.node.alarms;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.node.alarms.Alarms.Active;
import org.trestle.node.console.Await;
import org.trestle.node.people.Everyone;
import org.trestle.node.shell.ConsoleException;

/**
 * Collects the alarms of all nodes. Some conditions, such as a refused call bridge or a full disk, are visible only on
 * one node. Thread-safe.
 */
public final class AllAlarms {
    private static final String SUBJECT = "alarms";

    /** Longer than the timeout for querying one node, and shorter than the doctor's timeout. */
    private static final Duration PATIENCE = Duration.ofSeconds(4);

    private final Alarms own;
    private final Cluster cluster;
    private final Everyone everyone;

    /**
     * An alarm and the node that reports it.
     *
     * @param node the name of the reporting node; empty if this node sees the alarm itself
     */
    public record Seen(Active active, String node) {
        /** Returns the description, prefixed with the reporting node's name where necessary. */
        public String words() {
            String words = active.alarm().words();
            return node.isEmpty() || words.contains(node) ? words : node + ": " + words;
        }
    }

    public AllAlarms(Alarms own, Cluster cluster) {
        this.own = own;
        this.cluster = cluster;
        this.everyone = new Everyone(cluster);
        everyone.answer(SUBJECT, () -> own.active().stream().map(AllAlarms::row).toList());
    }

    Alarms own() {
        return own;
    }

    /** Returns all alarms, starting with this node's. It blocks for a few seconds if a node does not respond. */
    public List<Seen> now() throws ConsoleException {
        return merged(Await.done(everyone.ask(SUBJECT), PATIENCE).rows());
    }

    private List<Seen> merged(Map<String, List<List<String>>> rows) {
        List<Peer> peers = cluster.status().peers();
        String self = peers.stream()
                .filter(peer -> peer.id().equals(cluster.self()))
                .map(peer -> Everyone.name(peer, peers))
                .findFirst()
                .orElse("");
        List<Seen> all = new ArrayList<>();
        Set<String> known = new HashSet<>();
        for (Active active : own.active()) {
            known.add(active.id());
            all.add(new Seen(active, ""));
        }
        rows.forEach((node, told) -> {
            for (List<String> row : node.equals(self) ? List.<List<String>>of() : told) {
                Active active = active(node, row);
                if (known.add(active.id())) {
                    all.add(new Seen(active, node));
                }
            }
        });
        return all;
    }

    private static List<String> row(Active active) {
        Alarm alarm = active.alarm();
        return List.of(
                active.id(),
                Long.toString(active.age().toMillis()),
                alarm.type(),
                alarm.about(),
                alarm.reason(),
                alarm.words(),
                alarm.cure());
    }

    /**
     * Decodes another node's alarm. An alarm without a subject concerns that node itself, so it gets a node-specific
     * ID.
     */
    private static Active active(String node, List<String> row) {
        String id = row.get(3).isEmpty()
                ? UUID.nameUUIDFromBytes((node + " " + row.get(0)).getBytes(StandardCharsets.UTF_8))
                        .toString()
                : row.get(0);
        Alarm alarm = new Alarm(row.get(2), row.get(3), row.get(4), row.get(5), row.get(6));
        return new Active(id, alarm, Duration.ofMillis(Long.parseLong(row.get(1))));
    }
}

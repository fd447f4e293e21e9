package org.trestle.admin.alarm;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.admin.alarm.AlarmTracker.ActiveAlarm;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Collects the alarms of all nodes. Some conditions, such as a refused call bridge or a full disk, are visible only on
 * one node. Thread-safe.
 */
public final class AlarmCollector {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("alarms", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    /**
     * The timeout for collecting the alarms of all nodes. It must be longer than the timeout for querying one node, and
     * shorter than the timeout of {@code xmpp doctor}.
     */
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(4);

    private final AlarmTracker own;
    private final Cluster cluster;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;

    /**
     * An alarm and the node that reports it.
     *
     * @param node the name of the reporting node; empty if this node sees the alarm itself
     */
    public record ReportedAlarm(ActiveAlarm active, String node) {
        /**
         * Returns the alarm's description. If another node reported the alarm, that node's name is prepended unless the
         * description already contains it.
         */
        public String description() {
            String description = active.alarm().description();
            return node.isEmpty() || description.contains(node) ? description : node + ": " + description;
        }
    }

    public AlarmCollector(AlarmTracker own, Cluster cluster) {
        this.own = own;
        this.cluster = cluster;
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(() -> own.active().stream().map(AlarmCollector::row).toList());
    }

    public AlarmTracker own() {
        return own;
    }

    /** Returns all alarms, starting with this node's. It blocks for a few seconds if a node does not respond. */
    public List<ReportedAlarm> now() throws ConsoleException {
        return request().await(silent -> {});
    }

    /** The alarms that have been requested from all nodes. */
    public interface Pending {
        /** Returns them like {@link #now()}. If any nodes did not respond, their names are passed to {@code onSilent}. */
        List<ReportedAlarm> await(Consumer<List<String>> onSilent) throws ConsoleException;
    }

    /** Asks all nodes for their alarms, without blocking. */
    public Pending request() {
        CompletionStage<MemberReplies<List<List<String>>>> asked = query.askServers(RpcCodec.None.VALUE);
        return onSilent -> {
            List<String> silent = new ArrayList<>();
            Map<String, List<List<String>>> rows =
                    Await.done(asked, QUERY_TIMEOUT).byName(silent::add);
            if (!silent.isEmpty()) {
                onSilent.accept(silent);
            }
            return merged(rows);
        };
    }

    private List<ReportedAlarm> merged(Map<String, List<List<String>>> rows) {
        List<Peer> peers = cluster.status().servers();
        String self = peers.stream()
                .filter(peer -> peer.id().equals(cluster.self()))
                .map(peer -> peer.uniqueName(peers))
                .findFirst()
                .orElse("");
        List<ReportedAlarm> all = new ArrayList<>();
        Set<String> known = new HashSet<>();
        for (ActiveAlarm active : own.active()) {
            known.add(active.id());
            all.add(new ReportedAlarm(active, ""));
        }
        rows.forEach((node, reported) -> {
            for (List<String> row : node.equals(self) ? List.<List<String>>of() : reported) {
                ActiveAlarm active = active(node, row);
                if (known.add(active.id())) {
                    all.add(new ReportedAlarm(active, node));
                }
            }
        });
        return all;
    }

    private static List<String> row(ActiveAlarm active) {
        Alarm alarm = active.alarm();
        return List.of(
                active.id(),
                Long.toString(active.age().toMillis()),
                alarm.type(),
                alarm.about(),
                alarm.reason(),
                alarm.description(),
                alarm.remedy());
    }

    /**
     * Decodes an alarm that another node reported. If the alarm names no affected item ({@link Alarm#about} is empty),
     * it concerns the reporting node. Its ID is then derived from that node's name, so that it differs from the same
     * alarm on other nodes.
     */
    private static ActiveAlarm active(String node, List<String> row) {
        String id = row.get(3).isEmpty()
                ? UUID.nameUUIDFromBytes((node + " " + row.get(0)).getBytes(StandardCharsets.UTF_8))
                        .toString()
                : row.get(0);
        Alarm alarm = new Alarm(row.get(2), row.get(3), row.get(4), row.get(5), row.get(6));
        return new ActiveAlarm(id, alarm, Duration.ofMillis(Long.parseLong(row.get(1))));
    }
}

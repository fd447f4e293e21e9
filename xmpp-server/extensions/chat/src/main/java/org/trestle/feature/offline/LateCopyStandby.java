package org.trestle.feature.offline;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;

/**
 * Keeps the archived messages whose offline copies another node has yet to commit, and commits them if that node is lost first. A
 * replay of such a message is recognized as a duplicate, so nobody else would. Thread-safe.
 */
final class LateCopyStandby implements ClusterSessionDirectory.Listener {
    /** By this time, the other node has committed the copy to the disk, has returned the message, or is declared lost. */
    private static final Duration RETENTION = Duration.ofMinutes(1);

    private static final long MAX_BYTES = 4 << 20;

    private record Entry(NodeId submitter, BareJid account, Message message) {}

    private final Cluster cluster;
    private final Timers timers;
    private final BiConsumer<BareJid, Message> store;

    /** The entries by the keys of their rows. The map also guards their size. */
    private final Map<String, Entry> entries = new LinkedHashMap<>();

    private long bytes;

    LateCopyStandby(Cluster cluster, Timers timers, BiConsumer<BareJid, Message> store) {
        this.cluster = cluster;
        this.timers = timers;
        this.store = store;
    }

    void expect(NodeId submitter, BareJid account, String id, Message message) {
        // A node that is not serving may be replaying old log entries.
        if (!cluster.serving() || !cluster.self().equals(cluster.standbys().standbyOf(submitter))) {
            return;
        }
        String key = account + "/" + id;
        synchronized (entries) {
            if (bytes >= MAX_BYTES || entries.putIfAbsent(key, new Entry(submitter, account, message)) != null) {
                return;
            }
            bytes += message.footprint();
        }
        timers.after(RETENTION, () -> forget(key));
    }

    void forget(String key) {
        synchronized (entries) {
            Entry entry = entries.remove(key);
            bytes -= entry == null ? 0 : entry.message.footprint();
        }
    }

    @Override
    public void nodeLost(NodeId node) {
        List<Entry> orphans = new ArrayList<>();
        synchronized (entries) {
            new LinkedHashMap<>(entries).forEach((key, entry) -> {
                if (entry.submitter.equals(node)) {
                    orphans.add(entry);
                    forget(key);
                }
            });
        }
        if (!orphans.isEmpty()) {
            cluster.bus().loop().execute(() -> orphans.forEach(each -> store.accept(each.account, each.message)));
        }
    }
}

package org.trestle.feature.mam;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.archive.ArchiveIds;

/**
 * Recognizes the copies of one message that a room or a gateway addresses to each of an account's devices, and gives them
 * the same archive ID. The store replaces a record that has the same ID, so the archive has the message once.
 *
 * <p>The copies arrive on one stream, one after the other, so each node needs to know only its own recent messages. If an
 * entry is evicted too early, the message is archived twice. Thread-safe.
 */
final class DeviceCopyIds {
    private static final int MAX_MESSAGES = 2048;
    private static final int MAX_COPIES = 32;
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** @param resources the hash codes of the resources that have had a copy */
    private record Entry(String id, long firstSeenNanos, List<Integer> resources) {}

    private final Timers timers;
    private final Map<UUID, Entry> recent = BoundedMap.lru(MAX_MESSAGES);

    DeviceCopyIds(Timers timers) {
        this.timers = timers;
    }

    /** Returns the archive ID for a message. An equal message to the same resource is a repetition, and gets a new ID. */
    String idOf(Message message, FullJid to) {
        byte[] addresses =
                (to.bareJid() + "\0" + message.from() + "\0" + message.id() + "\0").getBytes(StandardCharsets.UTF_8);
        UUID key = UUID.nameUUIDFromBytes(ByteBuffer.allocate(addresses.length + message.payload().length)
                .put(addresses)
                .put(message.payload())
                .array());
        int resource = to.resource().hashCode();
        long now = timers.nanos();
        synchronized (recent) {
            Entry entry = recent.get(key);
            if (entry == null
                    || now - entry.firstSeenNanos > MAX_AGE_NANOS
                    || entry.resources.size() == MAX_COPIES
                    || entry.resources.contains(resource)) {
                entry = new Entry(ArchiveIds.generate(timers.now().toEpochMilli()), now, new ArrayList<>(2));
                recent.put(key, entry);
            }
            entry.resources.add(resource);
            return entry.id;
        }
    }
}

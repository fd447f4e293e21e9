package org.trestle.xmpp.custody;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;

/** Owed stanzas in the order of their arrival, by ID and by sender. This class is not thread-safe. */
final class OwedStanzaIndex {
    /** @param position increases over all indexes of a node, so that a claim can continue after it */
    record Entry(long position, OwedStanza stanza) {}

    private final LongSupplier positions;
    private final Map<UUID, Entry> byId = new LinkedHashMap<>();
    private final Map<Jid, Map<UUID, Entry>> bySender = new HashMap<>();

    OwedStanzaIndex(LongSupplier positions) {
        this.positions = positions;
    }

    /** Appends a stanza, or replaces the record with its ID in place. */
    void put(OwedStanza stanza) {
        Entry known = byId.get(stanza.id());
        Entry entry = new Entry(known == null ? positions.getAsLong() : known.position, stanza);
        byId.put(stanza.id(), entry);
        bySender.computeIfAbsent(stanza.sender().address(), first -> new LinkedHashMap<>())
                .put(stanza.id(), entry);
    }

    @Nullable
    OwedStanza get(UUID id) {
        Entry entry = byId.get(id);
        return entry == null ? null : entry.stanza;
    }

    @Nullable
    OwedStanza remove(UUID id) {
        Entry entry = byId.remove(id);
        if (entry == null) {
            return null;
        }
        bySender.computeIfPresent(entry.stanza.sender().address(), (sender, own) -> {
            own.remove(id);
            return own.isEmpty() ? null : own;
        });
        return entry.stanza;
    }

    List<OwedStanza> all() {
        return byId.values().stream().map(Entry::stanza).toList();
    }

    boolean has(Jid sender) {
        return bySender.containsKey(sender);
    }

    Iterable<Entry> of(Jid sender) {
        return bySender.getOrDefault(sender, Map.of()).values();
    }
}

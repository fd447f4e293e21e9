package org.trestle.feature.csi;

import io.micrometer.core.instrument.Counter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.ChatStates;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.CsiQueue;

/** The presence that is queued for one inactive client. When the queue exceeds its limits, all of it is sent. */
final class InactiveClientQueue implements CsiQueue {
    /** The maximum number of senders with queued presence. */
    static final int MAX_SENDERS = 1_000;

    /** The maximum total size of the queued presence stanzas, not counting the fixed memory overhead of each stanza. */
    static final int MAX_BYTES = 256 * 1024;

    private static final ElementFilter CHAT_STATE = new ElementFilter(
            List.of("active", "composing", "paused", "inactive", "gone"),
            element -> element.namespace().equals(ChatStates.NAMESPACE));

    private static final int OVERHEAD_BYTES =
            new Presence(Presence.Type.AVAILABLE, null, null, null, null, Payload.EMPTY).footprint();

    private static final String CARBONS = "urn:xmpp:carbons:2";

    private final FullJid client;
    private final Counter saved;
    private final Map<Jid, Presence> waiting = new LinkedHashMap<>();
    private int bytes;

    /**
     * Creates an empty queue.
     *
     * @param saved counts the stanzas that the queue drops or replaces, so that they are never sent
     */
    InactiveClientQueue(FullJid client, Counter saved) {
        this.client = client;
        this.saved = saved;
    }

    @Override
    public boolean defer(Stanza stanza) {
        if (stanza instanceof Presence presence) {
            return isDeferrable(presence) && defer(presence);
        }
        if (stanza instanceof Message message && isChatState(message)) {
            saved.increment();
            return true;
        }
        return false;
    }

    /**
     * Returns whether a presence stanza may be deferred. Only available and unavailable presence from other JIDs may.
     * Errors and subscription stanzas need a reaction from the client, and the client waits for the echo of its own
     * presence.
     */
    private boolean isDeferrable(Presence presence) {
        boolean isAvailabilityUpdate =
                presence.type() == Presence.Type.AVAILABLE || presence.type() == Presence.Type.UNAVAILABLE;
        return isAvailabilityUpdate && presence.from() != null && !client.equals(presence.from());
    }

    private boolean defer(Presence presence) {
        Jid from = presence.from();
        if (from == null) {
            return false;
        }
        Presence before = waiting.get(from);
        if (before != null) {
            if (before.reportsRoomEvent()) {
                return false;
            }
            // Remove the sender's older presence first, so that the new presence is added at the end of the queue and
            // arrival order is preserved.
            waiting.remove(from);
            bytes -= before.footprint() - OVERHEAD_BYTES;
            saved.increment();
        }
        int size = presence.footprint() - OVERHEAD_BYTES;
        if (waiting.size() == MAX_SENDERS || bytes + size > MAX_BYTES) {
            return false;
        }
        waiting.put(from, presence);
        bytes += size;
        return true;
    }

    /** Returns whether the stanza is a chat state or a carbon copy of one (XEP-0280). */
    private static boolean isChatState(Message message) {
        if (message.type() == Message.Type.ERROR || !CHAT_STATE.isIn(message.content())) {
            return false;
        }
        Element copied = copied(message);
        return ChatStates.hasNoOtherContent(copied == null ? message.children() : copied.children());
    }

    private static @Nullable Element copied(Message message) {
        Element copy = message.child("received", CARBONS);
        if (copy == null) {
            copy = message.child("sent", CARBONS);
        }
        Element forwarded = copy == null ? null : copy.child("forwarded", "urn:xmpp:forward:0");
        return forwarded == null ? null : forwarded.child("message", Namespaces.CLIENT);
    }

    @Override
    public long footprint() {
        return bytes + (long) waiting.size() * OVERHEAD_BYTES;
    }

    @Override
    public List<Stanza> stanzas() {
        return List.copyOf(waiting.values());
    }

    @Override
    public List<Stanza> drain() {
        List<Stanza> all = stanzas();
        waiting.clear();
        bytes = 0;
        return all;
    }
}

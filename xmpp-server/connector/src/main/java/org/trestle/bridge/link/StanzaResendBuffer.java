package org.trestle.bridge.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;

/**
 * Numbers the sent stanzas, and keeps them until a node acknowledges them. Recipients recognize a resent stanza by its
 * number, but the server executes a resent request to itself again. This class therefore does not resend a request that
 * has been answered, and recognizes the second answer to one that it has resent.
 */
final class StanzaResendBuffer {
    static final int MAX_UNACKNOWLEDGED_BYTES = 8 << 20;

    /** The heap that a stanza takes besides its bytes. */
    static final int OVERHEAD_BYTES = 64;

    private static final int MAX_TRACKED_REQUESTS = 4096;
    private static final int MAX_TRACKED_ID_CHARS = 128;

    /** A stanza that the server ignores. It keeps the numbers of the later stanzas unchanged. */
    private static final byte[] PLACEHOLDER = "<iq type='result' id='answered'/>".getBytes(StandardCharsets.UTF_8);

    private static final class Request {
        final String id;
        final @Nullable Jid from;
        final @Nullable Jid to;
        boolean resent;
        boolean answered;

        Request(Iq iq) {
            id = iq.id();
            from = iq.from();
            to = iq.to();
        }

        boolean isAnsweredBy(Iq response) {
            return (to == null || to.equals(response.from())) && (from == null || from.equals(response.to()));
        }
    }

    private static final class Entry {
        final byte[] bytes;
        final @Nullable Request request;
        final long addedNanos;
        boolean written;

        Entry(byte[] bytes, @Nullable Request request, long addedNanos) {
            this.addedNanos = addedNanos;
            this.bytes = bytes;
            this.request = request;
        }
    }

    private final Deque<Entry> unacknowledged = new ArrayDeque<>();
    private final Map<String, Request> requests = BoundedMap.lru(MAX_TRACKED_REQUESTS);

    /** The numbers of the unacknowledged stanzas that the cluster has returned with an error. */
    private final Set<Integer> refused = new HashSet<>();

    private long bytes;
    private long acknowledged;

    static byte[] encode(Stanza stanza) {
        ByteBuf encoded = Unpooled.buffer(stanza.payload().length + 256);
        stanza.encode(encoded);
        return ByteBufUtil.getBytes(encoded);
    }

    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return unacknowledged.isEmpty();
    }

    /** Returns the age of the oldest unacknowledged stanza, or zero if there is none. */
    Duration oldestAge(long nowNanos) {
        return isEmpty() ? Duration.ZERO : Duration.ofNanos(nowNanos - unacknowledged.element().addedNanos);
    }

    /** Returns the number of stanzas that nodes have acknowledged. */
    long acknowledged() {
        return acknowledged;
    }

    /** Returns the number of stanzas that have been added. */
    long added() {
        return acknowledged + unacknowledged.size();
    }

    /** Adds a stanza, and writes it if there is a connection. Returns false if the buffer is full. */
    boolean add(Stanza stanza, long nowNanos, @Nullable Consumer<byte[]> connection) {
        byte[] encoded = encode(stanza);
        if (bytes + encoded.length > MAX_UNACKNOWLEDGED_BYTES) {
            return false;
        }
        Request request = null;
        if (stanza instanceof Iq iq && iq.isRequest() && iq.id().length() <= MAX_TRACKED_ID_CHARS) {
            request = new Request(iq);
            requests.put(iq.id(), request);
        }
        Entry entry = new Entry(encoded, request, nowNanos);
        unacknowledged.add(entry);
        bytes += encoded.length + OVERHEAD_BYTES;
        if (connection != null) {
            write(entry, connection);
        }
        return true;
    }

    /** Writes all unacknowledged stanzas to a new connection. */
    void resend(Consumer<byte[]> connection) {
        int number = (int) acknowledged;
        for (Entry entry : unacknowledged) {
            if (refused.contains(++number)) {
                connection.accept(PLACEHOLDER);
            } else {
                write(entry, connection);
            }
        }
    }

    /** Passes on each unacknowledged stanza that has had no answer, and whether it was ever written to a node. */
    void forEachUnanswered(BiConsumer<Stanza, Boolean> consumer) {
        Tokenizer tokenizer = new Tokenizer(NodeConnection.LIMITS);
        tokenizer.append(Unpooled.copiedBuffer("<stream xmlns='" + Namespaces.CLIENT + "'>", StandardCharsets.UTF_8));
        tokenizer.next();
        StanzaReader reader = StanzaReader.ofComponent(null);
        int number = (int) acknowledged;
        for (Entry entry : unacknowledged) {
            if (!refused.contains(++number) && (entry.request == null || !entry.request.answered)) {
                tokenizer.append(Unpooled.wrappedBuffer(entry.bytes));
                if (tokenizer.next() instanceof Token.Child child
                        && reader.read(child) instanceof StanzaParseResult.Valid valid) {
                    consumer.accept(valid.stanza(), entry.written);
                }
            }
        }
    }

    /** Keeps a stanza from being resent, because its sender has been told that it was not delivered. */
    void onRefused(int number) {
        if (Integer.compareUnsigned(number - 1 - (int) acknowledged, unacknowledged.size()) < 0) {
            refused.add(number);
        }
    }

    private static void write(Entry entry, Consumer<byte[]> connection) {
        Request request = entry.request;
        if (request != null && entry.written) {
            request.resent = true;
        }
        connection.accept(request != null && request.resent && request.answered ? PLACEHOLDER : entry.bytes);
        entry.written = true;
    }

    /** Forgets the first {@code count} stanzas, counted from the start. */
    void acknowledge(long count) {
        for (; acknowledged < count; acknowledged++) {
            Entry entry = unacknowledged.remove();
            refused.remove((int) (acknowledged + 1));
            bytes -= entry.bytes.length + OVERHEAD_BYTES;
            if (entry.request != null && !entry.request.resent) {
                requests.remove(entry.request.id, entry.request);
            }
        }
    }

    /** Records a received result or error, and returns whether it is the second answer to a resent request. */
    boolean isRepeatedAnswer(Iq response) {
        Request request = requests.get(response.id());
        if (request == null || !request.isAnsweredBy(response)) {
            return false;
        }
        boolean repeated = request.resent && request.answered;
        request.answered = true;
        return repeated;
    }
}

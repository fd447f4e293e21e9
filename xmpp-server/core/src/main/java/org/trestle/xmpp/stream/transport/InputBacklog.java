package org.trestle.xmpp.stream.transport;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.EvictingMemoryBudget;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

/** The tokens that one stream has read ahead, and their charge to the budget {@code input-buffers}. Confined to the event loop. */
final class InputBacklog {
    private static final long MAX_BYTES = 32 << 20;

    private static final int TOKEN_OVERHEAD_BYTES = 160;
    private static final int ATTRIBUTE_OVERHEAD_BYTES = 72;

    /**
     * A token. The garbage collector copies every object of a backlog repeatedly, so a stanza whose start tag differs from its
     * predecessor's only in the ID takes just this object and one array.
     *
     * @param token the token itself or, if {@code idAndContent} is not null, an earlier one with the same start tag and another ID
     * @param idAndContent the stanza's ID in UTF-8, followed by its content
     */
    private record Entry(
            Token token, byte @Nullable [] idAndContent, int idBytes, boolean declaresContentNamespace, int bytes) {
        Entry(Token token, int bytes) {
            this(token, null, 0, false, bytes);
        }

        Token unpack() {
            if (idAndContent == null || !(token instanceof Token.Child model)) {
                return token;
            }
            StartTag tag = withId(model.tag(), new String(idAndContent, 0, idBytes, StandardCharsets.UTF_8));
            return new Token.Child(
                    tag, Arrays.copyOfRange(idAndContent, idBytes, idAndContent.length), declaresContentNamespace);
        }
    }

    private final Deque<Entry> entries = new ArrayDeque<>(0);
    private final EvictingMemoryBudget budget;
    private final EvictingMemoryBudget.Account account;
    private final Priority priority;
    private long bytes;
    private long chargedBytes;

    /** @param evicted runs on any thread if the backlog must be discarded */
    InputBacklog(EvictingMemoryBudget budget, Priority priority, Runnable evicted) {
        this.budget = budget;
        this.account = budget.open(evicted);
        // The highest priority is never evicted, so closed connections could exceed the budget with it.
        this.priority = priority == Priority.RESERVED ? Priority.ACCOUNT : priority;
    }

    /** Returns about how much heap a token holds, without its attributes. */
    private static int sizeOf(Token token) {
        return TOKEN_OVERHEAD_BYTES + (token instanceof Token.Child child ? child.content().length : 0);
    }

    /**
     * Returns how much more may be read ahead. Reading ahead fills at most half of the budget, so that it evicts nobody, and one
     * stream takes at most twice what it leaves to the others. Peers without an account get half as much.
     */
    long room() {
        long others = budget.used() - chargedBytes;
        long available = budget.limit() / (priority == Priority.ACCOUNT ? 2 : 4) - others;
        return Math.min(MAX_BYTES, available * 2 / 3) - bytes;
    }

    void add(Token token) {
        Entry entry = token instanceof Token.Child child ? compact(child) : new Entry(token, sizeOf(token));
        entries.add(entry);
        bytes += entry.bytes;
    }

    private static StartTag withId(StartTag tag, String id) {
        Attribute[] attributes = tag.attributes().toArray(Attribute[]::new);
        for (int i = 0; i < attributes.length; i++) {
            if (attributes[i].name().equals("id") && attributes[i].namespace().isEmpty()) {
                attributes[i] = new Attribute("id", id);
            }
        }
        return new StartTag(tag.namespace(), tag.name(), List.of(attributes), tag.defaultNamespace());
    }

    /** The stanzas of a batch repeat their type and addresses, so each shares these with its predecessor. */
    private Entry compact(Token.Child child) {
        StartTag previous = !isEmpty() && entries.getLast().token instanceof Token.Child last ? last.tag() : null;
        List<Attribute> earlier = previous == null ? List.of() : previous.attributes();
        StartTag tag = child.tag();
        Attribute[] attributes = tag.attributes().toArray(Attribute[]::new);
        int size = sizeOf(child)
                + tag.name().length()
                + tag.namespace().length()
                + tag.defaultNamespace().length();
        for (int i = 0; i < attributes.length; i++) {
            Attribute each = attributes[i];
            if (i < earlier.size() && each.equals(earlier.get(i))) {
                attributes[i] = earlier.get(i);
                size += Integer.BYTES;
            } else {
                size += ATTRIBUTE_OVERHEAD_BYTES
                        + each.namespace().length()
                        + each.name().length()
                        + each.value().length();
            }
        }
        String id = Objects.requireNonNullElse(tag.attribute("id"), "");
        if (previous != null && withId(previous, id).equals(tag)) {
            Entry last = entries.getLast();
            // A model has no content, which would otherwise stay in memory after its own stanza has been handled.
            Token model = last.idAndContent == null ? new Token.Child(previous, new byte[0], false) : last.token;
            byte[] idBytes = id.getBytes(StandardCharsets.UTF_8);
            byte[] packed = Arrays.copyOf(idBytes, idBytes.length + child.content().length);
            System.arraycopy(child.content(), 0, packed, idBytes.length, child.content().length);
            // The size assumes that a repeated ID is shared, but this entry has its own copy.
            return new Entry(model, packed, idBytes.length, child.declaresContentNamespace(), size + idBytes.length);
        }
        StartTag shared = new StartTag(tag.namespace(), tag.name(), List.of(attributes), tag.defaultNamespace());
        return new Entry(new Token.Child(shared, child.content(), child.declaresContentNamespace()), size);
    }

    @Nullable
    Token poll() {
        Entry first = entries.poll();
        if (first == null) {
            return null;
        }
        bytes -= first.bytes;
        return first.unpack();
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    boolean startsWithClosingTag() {
        return !isEmpty() && entries.getFirst().token instanceof Token.Close;
    }

    boolean endsWithClosingTag() {
        return !isEmpty() && entries.getLast().token instanceof Token.Close;
    }

    long bytes() {
        return bytes;
    }

    /** Charges the tokens and {@code unparsedBytes} to the budget. */
    void charge(long unparsedBytes) {
        chargedBytes = ConnectionResourceBudgets.inputCharge(bytes + unparsedBytes);
        account.set(chargedBytes, priority);
    }

    void release() {
        account.clear();
    }
}

package org.trestle.feature.roster;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;

/**
 * Encodes a roster as a replicated row. The row contains the contacts, then the subscription stanzas to deliver with
 * this version, and finally the stanza ID and language of each pending request and each of those stanzas. The last part
 * is optional.
 */
final class RosterCodec {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int LISTED = 1;
    private static final int NAMED = 2;
    private static final int APPROVED = 4;
    // A presence type is stored as its index in this list, so new entries may only be appended.
    private static final List<Presence.Type> TYPES = List.of(
            Presence.Type.SUBSCRIBE, Presence.Type.SUBSCRIBED, Presence.Type.UNSUBSCRIBE, Presence.Type.UNSUBSCRIBED);

    private RosterCodec() {}

    static byte[] encode(Roster roster) {
        return FORMAT.write(out -> {
            out.writeInt(roster.contacts().size());
            for (Contact contact : roster.contacts()) {
                write(out, contact);
            }
            out.writeByte(roster.notices().size());
            for (Roster.Notice notice : roster.notices()) {
                out.writeByte(TYPES.indexOf(notice.type()));
                text(out, notice.from().toString());
                block(out, notice.content().content().bytes());
            }
            for (SubscriptionStanzaPayload content : content(roster.contacts(), roster.notices())) {
                text(out, content.id() == null ? "" : content.id());
                text(out, content.lang() == null ? "" : content.lang());
            }
        });
    }

    /**
     * Returns the content of each pending subscription request, followed by the content of each subscription stanza in
     * {@code notices}.
     */
    private static List<SubscriptionStanzaPayload> content(Collection<Contact> contacts, List<Roster.Notice> notices) {
        List<SubscriptionStanzaPayload> all = new ArrayList<>();
        for (Contact contact : contacts) {
            if (contact.state().in()) {
                all.add(contact.request() == null ? SubscriptionStanzaPayload.NOTHING : contact.request());
            }
        }
        notices.forEach(notice -> all.add(notice.content()));
        return all;
    }

    private static void write(DataOutputStream out, Contact contact) throws IOException {
        String name = contact.name();
        out.writeByte(
                (contact.listed() ? LISTED : 0) | (name == null ? 0 : NAMED) | (contact.approved() ? APPROVED : 0));
        out.writeByte(contact.state().bits());
        text(out, contact.jid().toString());
        if (name != null) {
            text(out, name);
        }
        out.writeByte(contact.groups().size());
        for (String group : contact.groups()) {
            text(out, group);
        }
        SubscriptionStanzaPayload request = contact.request();
        if (contact.state().in()) {
            block(out, request == null ? new byte[0] : request.content().bytes());
        }
    }

    /**
     * Decodes a roster.
     *
     * @throws org.trestle.base.io.UnreadableDataException if the bytes are not a roster that this version can read
     */
    static Roster decode(byte[] value) {
        return FORMAT.read(value, in -> {
            int size = in.readInt();
            Map<Jid, Contact> contacts = new LinkedHashMap<>();
            for (int i = 0; i < size; i++) {
                Contact contact = contact(in);
                contacts.put(contact.jid(), contact);
            }
            List<Roster.Notice> notices = new ArrayList<>(2);
            int noticeCount = in.readUnsignedByte();
            for (int i = 0; i < noticeCount; i++) {
                notices.add(new Roster.Notice(TYPES.get(in.readUnsignedByte()), Jid.of(text(in)), content(in)));
            }
            if (in.available() > 0) {
                contacts.replaceAll((jid, contact) ->
                        contact.state().in() ? contact.withRequest(named(in, contact.request())) : contact);
                notices.replaceAll(
                        notice -> new Roster.Notice(notice.type(), notice.from(), named(in, notice.content())));
            }
            return new Roster(contacts, notices);
        });
    }

    /** Finds the state of one contact without decoding the others. An unreadable roster counts as empty. */
    static SubscriptionState stateOf(byte[] value, Jid jid) {
        byte[] wanted = jid.toString().getBytes(StandardCharsets.UTF_8);
        ByteBuffer in = ByteBuffer.wrap(value);
        try {
            for (int left = in.get() == FORMAT.version() ? in.getInt() : 0; left > 0; left--) {
                int flags = in.get();
                SubscriptionState state = SubscriptionState.of(Byte.toUnsignedInt(in.get()));
                int start = in.position() + Short.BYTES;
                skipBlocks(in, 1);
                if (Arrays.equals(value, start, in.position(), wanted, 0, wanted.length)) {
                    return state;
                }
                skipBlocks(in, (flags & NAMED) == 0 ? 0 : 1);
                skipBlocks(in, Byte.toUnsignedInt(in.get()) + (state.in() ? 1 : 0));
            }
        } catch (BufferUnderflowException | IllegalArgumentException | IndexOutOfBoundsException unreadable) {
            return SubscriptionState.NONE;
        }
        return SubscriptionState.NONE;
    }

    private static void skipBlocks(ByteBuffer in, int count) {
        for (int i = 0; i < count; i++) {
            int length = Short.toUnsignedInt(in.getShort());
            in.position(in.position() + length);
        }
    }

    private static Contact contact(DataInputStream in) throws IOException {
        int flags = in.readByte();
        SubscriptionState state = SubscriptionState.of(in.readUnsignedByte());
        Jid jid = Jid.of(text(in));
        @Nullable String name = (flags & NAMED) == 0 ? null : text(in);
        int size = in.readUnsignedByte();
        List<String> groups = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            groups.add(text(in));
        }
        SubscriptionStanzaPayload request = state.in() ? content(in) : null;
        return new Contact(jid, (flags & LISTED) != 0, name, groups, state, (flags & APPROVED) != 0, request);
    }

    private static SubscriptionStanzaPayload content(DataInputStream in) throws IOException {
        return new SubscriptionStanzaPayload(null, null, Payload.translated(block(in)));
    }

    private static SubscriptionStanzaPayload named(DataInputStream in, @Nullable SubscriptionStanzaPayload before) {
        try {
            String id = text(in);
            String lang = text(in);
            Payload content = before == null ? Payload.EMPTY : before.content();
            return new SubscriptionStanzaPayload(id.isEmpty() ? null : id, lang.isEmpty() ? null : lang, content);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void text(DataOutputStream out, String text) throws IOException {
        block(out, text.getBytes(StandardCharsets.UTF_8));
    }

    private static String text(DataInputStream in) throws IOException {
        return new String(block(in), StandardCharsets.UTF_8);
    }

    private static void block(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeShort(bytes.length);
        out.write(bytes);
    }

    private static byte[] block(DataInputStream in) throws IOException {
        byte[] bytes = new byte[in.readUnsignedShort()];
        in.readFully(bytes);
        return bytes;
    }
}

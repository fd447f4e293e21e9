package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;

/**
 * Encodes the attributes that a session publishes in the cluster's session directory. They are empty for a session that
 * is not available and has no flags set. Otherwise the first byte is the presence priority (RFC 6121 4.7.2.3), and an
 * optional second byte holds flags. If the session wants PEP notifications, the third byte is the length of its encoded
 * notification filter, which follows. After that comes an optional list of the component addresses that have the session's
 * directed presence, each with a length of two bytes, and ended by a length of zero. Later releases may append bytes, which this release ignores.
 */
public final class SessionAvailabilityCodec {
    /** The lowest priority (RFC 6121 4.7.2.3). */
    public static final int MIN_PRIORITY = -128;

    /** The highest priority (RFC 6121 4.7.2.3). */
    public static final int MAX_PRIORITY = 127;

    private static final int CARBONS = 1;
    /** Marks a session that is not available, so its priority byte has no meaning. */
    private static final int UNAVAILABLE = 2;

    /** The index of the byte that holds the length of the session's encoded PEP notification filter. */
    private static final int INTERESTS = 2;

    private static final int MAX_INTEREST_BYTES = 255;

    private static final byte[] CONNECTED = new byte[0];

    private SessionAvailabilityCodec() {}

    /** Returns the attributes of a session that has not sent initial presence, or went unavailable. */
    public static byte[] connected() {
        return CONNECTED;
    }

    /** Returns the attributes of an available session; {@code priority} is -128 to 127. */
    public static byte[] available(int priority) {
        return new byte[] {(byte) priority};
    }

    /**
     * Returns the attributes with the Message Carbons flag (XEP-0280) set or cleared. The availability is unchanged.
     */
    public static byte[] withCarbons(byte[] attributes, boolean carbons) {
        boolean available = isAvailable(attributes);
        if (!available) {
            return carbons ? new byte[] {0, CARBONS | UNAVAILABLE} : CONNECTED;
        }
        return withInterests(
                carbons ? new byte[] {attributes[0], CARBONS} : new byte[] {attributes[0]}, interests(attributes));
    }

    /**
     * Returns the attributes with {@code interests} added, which is the session's encoded filter for PEP notifications
     * (XEP-0163). This class does not interpret it. The attributes of a session that is not available are returned
     * unchanged.
     */
    public static byte[] withInterests(byte[] attributes, byte[] interests) {
        if (interests.length > MAX_INTEREST_BYTES) {
            throw new IllegalArgumentException(
                    "the interests of a session can have at most " + MAX_INTEREST_BYTES + " bytes");
        }
        if (!isAvailable(attributes) || (interests.length == 0 && attributes.length <= INTERESTS)) {
            return attributes;
        }
        if (interests.length == 0) {
            return Arrays.copyOf(attributes, attributes[1] == 0 ? 1 : 2);
        }
        byte[] extended = Arrays.copyOf(attributes, INTERESTS + 1 + interests.length);
        extended[INTERESTS] = (byte) interests.length;
        System.arraycopy(interests, 0, extended, INTERESTS + 1, interests.length);
        return extended;
    }

    /** Returns the session's encoded PEP notification filter (see {@link #withInterests}), or an empty array. */
    public static byte[] interests(byte[] attributes) {
        return attributes.length <= INTERESTS
                ? CONNECTED
                : Arrays.copyOfRange(
                        attributes, INTERESTS + 1, INTERESTS + 1 + Byte.toUnsignedInt(attributes[INTERESTS]));
    }

    /** Appends the component addresses that have directed presence. The other methods that change attributes must come first. */
    static byte[] withComponents(byte[] attributes, Collection<Jid> addresses) {
        if (addresses.isEmpty()) {
            return attributes;
        }
        byte[] head = attributes.length == 0 ? new byte[] {0, UNAVAILABLE} : attributes;
        ByteBuf out = Unpooled.buffer().writeBytes(Arrays.copyOf(head, Math.max(head.length, INTERESTS + 1)));
        for (Jid address : addresses) {
            byte[] text = address.toString().getBytes(StandardCharsets.UTF_8);
            out.writeShort(text.length).writeBytes(text);
        }
        return ByteBufUtil.getBytes(out.writeShort(0));
    }

    /** Returns the attributes of a session as they were before {@link #withComponents}. */
    static byte[] withoutComponents(Binding binding) {
        return withCarbons(binding.attributes(), wantsCarbons(binding));
    }

    /** Returns the component addresses that have the session's directed presence. */
    public static List<Jid> components(Binding binding) {
        byte[] attributes = binding.attributes();
        int start = INTERESTS + 1 + interests(attributes).length;
        if (attributes.length <= start) {
            return List.of();
        }
        ByteBuf in = Unpooled.wrappedBuffer(attributes).skipBytes(start);
        List<Jid> addresses = new ArrayList<>(1);
        for (int length = in.readUnsignedShort(); length > 0; length = in.readUnsignedShort()) {
            addresses.add(
                    Jid.of(in.readCharSequence(length, StandardCharsets.UTF_8).toString()));
        }
        return addresses;
    }

    /** Returns whether the session is eligible for stanzas addressed to its bare JID. */
    public static boolean isAvailable(Binding binding) {
        return isAvailable(binding.attributes());
    }

    private static boolean isAvailable(byte[] attributes) {
        return attributes.length == 1 || (attributes.length > 1 && (attributes[1] & UNAVAILABLE) == 0);
    }

    /** Returns the priority of an available session, {@link Integer#MIN_VALUE} for one that is not available. */
    public static int priority(Binding binding) {
        byte[] attributes = binding.attributes();
        return isAvailable(attributes) ? attributes[0] : Integer.MIN_VALUE;
    }

    /** Returns whether the session has enabled Message Carbons (XEP-0280). */
    public static boolean wantsCarbons(Binding binding) {
        byte[] attributes = binding.attributes();
        return attributes.length > 1 && (attributes[1] & CARBONS) != 0;
    }
}

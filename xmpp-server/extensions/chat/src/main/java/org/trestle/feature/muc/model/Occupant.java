package org.trestle.feature.muc.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.base.crypto.Hmac;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.Jid;

/**
 * One session in a room.
 *
 * @param primary whether this is the primary session. An account can join with several sessions under one nickname; other
 *     occupants see only the presence of the primary one.
 * @param jid the real JID
 * @param session the ID of the client session, or the {@linkplain #sessionOf ID of one address} of a component
 * @param content the content of the last presence, without the elements that the room adds
 * @param version the version of the occupant's row
 * @param identity the {@link AccountIdentity} of the real JID when the session joined
 */
public record Occupant(
        String nick,
        boolean primary,
        Jid jid,
        String session,
        Role role,
        PresenceContent content,
        long version,
        long identity) {
    public static final String TABLE = "room-occupants";

    /** The position of the JID in a row, after the format's version and the JID's length. */
    static final int JID_OFFSET_BYTES = 3;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    /**
     * Separates the nickname from the session ID in the key of a secondary session. No nickname contains this
     * character.
     */
    static final char SESSION_SEPARATOR = '\n';

    /** Separates a component's session ID from one of its addresses. No session ID of a peer contains this character. */
    private static final char ADDRESS_SEPARATOR = ' ';

    /** A part of an array, which is usually the occupant's row. Every node would otherwise keep each presence twice. */
    public record PresenceContent(byte[] array, int offset, int length) {
        public PresenceContent {
            Objects.checkFromIndexSize(offset, length, array.length);
        }
    }

    public Occupant(
            String nick,
            boolean primary,
            Jid jid,
            String session,
            Role role,
            byte[] presence,
            long version,
            long identity) {
        this(nick, primary, jid, session, role, new PresenceContent(presence, 0, presence.length), version, identity);
    }

    /** Returns a copy of the {@link #content}. */
    public byte[] presence() {
        return Arrays.copyOfRange(content.array, content.offset, content.offset + content.length);
    }

    /** Returns the ID under which one address of a component occupies rooms. A row with it requires feature level 10. */
    public static String sessionOf(String peerSession, Jid address) {
        return peerSession + ADDRESS_SEPARATOR + address;
    }

    /** Returns the address in an ID from {@link #sessionOf}, or null for any other ID. */
    public static @Nullable Jid addressIn(String session) {
        int separator = session.indexOf(ADDRESS_SEPARATOR);
        return separator < 0 ? null : Jid.of(session.substring(separator + 1));
    }

    /** Returns the session ID of the peer that carries an occupant's stanzas. All addresses of a component share it. */
    public static String peerSessionOf(String session) {
        int separator = session.indexOf(ADDRESS_SEPARATOR);
        return separator < 0 ? session : session.substring(0, separator);
    }

    /** Returns whether this is an ID from {@link #sessionOf}, so that other occupants may have the same peer. */
    public static boolean sharesPeer(String session) {
        return session.indexOf(ADDRESS_SEPARATOR) >= 0;
    }

    public String peerSession() {
        return peerSessionOf(session);
    }

    public boolean belongsTo(String peerSession) {
        return session.startsWith(peerSession)
                && (session.length() == peerSession.length()
                        || session.charAt(peerSession.length()) == ADDRESS_SEPARATOR);
    }

    /**
     * Returns a text that identifies the session in the ID of a forwarded IQ. Other occupants see it, so it must not let them
     * test a guess of the real JID.
     */
    public String marker() {
        if (!sharesPeer(session)) {
            return Integer.toHexString(session.hashCode());
        }
        byte[] hash = Hmac.of("HmacSHA256", peerSession().getBytes(UTF_8), session.getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, Long.BYTES);
    }

    /**
     * Returns the part of the row's key that follows the room JID. For the primary session of a nickname, this is the
     * nickname alone; for any further session, it also contains the session ID.
     */
    public String keySuffix() {
        return primary ? nick : nick + SESSION_SEPARATOR + session;
    }

    public Occupant primary(boolean now) {
        return new Occupant(nick, now, jid, session, role, content, version, identity);
    }

    public Occupant with(Role other) {
        return new Occupant(nick, primary, jid, session, other, content, version, identity);
    }

    public Occupant with(byte[] other) {
        return new Occupant(nick, primary, jid, session, role, other, version, identity);
    }

    public Occupant withNickname(String other) {
        return new Occupant(other, true, jid, session, role, content, version, identity);
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(jid.toString());
            out.writeUTF(session);
            out.writeUTF(role.value());
            out.writeInt(content.length);
            out.write(content.array, content.offset, content.length);
            // The identity is optional: rows of older releases end before it.
            if (identity != AccountIdentity.NONE) {
                out.writeLong(identity);
            }
        });
    }

    /** Reads only the real JID from the value of an occupant's row, without copying the presence. */
    public static Jid decodeJid(byte[] value) {
        return FORMAT.read(value, in -> Jid.of(in.readUTF()));
    }

    public static Occupant decode(String keySuffix, Row row) {
        int separator = keySuffix.indexOf(SESSION_SEPARATOR);
        String nick = separator < 0 ? keySuffix : keySuffix.substring(0, separator);
        return FORMAT.read(row.value(), in -> {
            Jid jid = Jid.of(in.readUTF());
            String session = in.readUTF();
            Role role = Role.of(in.readUTF());
            int length = in.readInt();
            PresenceContent content = new PresenceContent(row.value(), row.value().length - in.available(), length);
            in.skipNBytes(length);
            long identity = in.available() > 0 ? in.readLong() : AccountIdentity.NONE;
            return new Occupant(
                    nick,
                    separator < 0,
                    jid,
                    session,
                    role == null ? Role.VISITOR : role,
                    content,
                    row.version(),
                    identity);
        });
    }
}

package org.trestle.protocol.call;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.trestle.protocol.xml.Element;

/**
 * One admission to a call. The bridge that hosts the call decides about seats and reports them to the cluster, from
 * which the next bridge restores them. A seat outlives its participant's XMPP session, so that a reload keeps it.
 *
 * @param nickname the participant's resource in the call, which only the participant's tickets name
 * @param grant the grant from which the admission came; empty in old rows
 * @param muted whether a moderator has muted the participant, who has not unmuted since
 * @param hand the position of the raised hand, where a lower number was raised earlier; 0 if the hand is not raised
 */
public record Seat(String nickname, String grant, Role role, boolean muted, long hand) {
    /** The maximum number of seats of a call, including those of waiting guests and of absent participants. */
    public static final int MAX_PER_CALL = 200;

    private static final Pattern WORD = Pattern.compile("[A-Za-z0-9_-]{0,64}");

    /** What the holder of a seat may do. The names are part of the encoding. */
    public enum Role {
        WAITING,
        PARTICIPANT,
        MODERATOR,
        OWNER
    }

    public Seat {
        if (!WORD.matcher(nickname).matches() || !WORD.matcher(grant).matches() || hand < 0) {
            throw new IllegalArgumentException("a seat has an invalid nickname, grant or hand");
        }
    }

    /** @throws IllegalArgumentException if the element is malformed */
    public static Seat of(Element seat) {
        return new Seat(
                Objects.requireNonNullElse(seat.attribute("nickname"), ""),
                Objects.requireNonNullElse(seat.attribute("grant"), ""),
                Role.valueOf(String.valueOf(seat.attribute("role")).toUpperCase(Locale.ROOT)),
                "true".equals(seat.attribute("muted")),
                Long.parseLong(Objects.requireNonNullElse(seat.attribute("hand"), "0")));
    }

    public Element element(String namespace) {
        return Element.of("seat", namespace)
                .attribute("nickname", nickname)
                .attribute("grant", grant)
                .attribute("role", role.name().toLowerCase(Locale.ROOT))
                .attribute("muted", muted ? "true" : null)
                .attribute("hand", hand == 0 ? null : String.valueOf(hand))
                .build();
    }

    public void write(DataOutputStream out) throws IOException {
        out.writeUTF(nickname);
        out.writeUTF(grant);
        out.writeUTF(role.name());
        out.writeBoolean(muted);
        out.writeLong(hand);
    }

    public static Seat read(DataInputStream in) throws IOException {
        return new Seat(in.readUTF(), in.readUTF(), Role.valueOf(in.readUTF()), in.readBoolean(), in.readLong());
    }
}

package org.trestle.protocol.call;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;
import org.trestle.base.io.VersionedEncoding;

/**
 * Proof that an account was admitted to a call. It is signed with the secret of the call bridge, which the bridge and
 * every node know, so neither has to keep a list of admitted accounts.
 *
 * @param kind what the ticket proves
 * @param space the ID of the space
 * @param call the ID of the live call
 * @param bridge the name of the call bridge whose secret signs the ticket
 * @param instance identifies the bridge process that accepts the ticket. A restarted bridge no longer knows which
 *     tickets were used, so it must reject all older ones
 * @param account the bare JID that may use the ticket
 * @param nickname the resource of the participant's JID in the call
 * @param expires the time after which the bridge refuses the ticket
 * @param nonce a random value by which the bridge recognizes a second use
 * @param grant the grant from which the admission came
 * @param network identifies the guest's network, or the signed-in user's account; the waiting room is shared by it
 */
public record AdmissionTicket(
        Kind kind,
        String space,
        String call,
        String bridge,
        String instance,
        String account,
        String nickname,
        boolean owner,
        Instant expires,
        String nonce,
        String grant,
        String network) {
    public static final Duration LIFETIME = Duration.ofSeconds(60);

    private static final int MAX_CHARS = 4096;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final byte[] PURPOSE = "trestle admission ticket\0".getBytes(StandardCharsets.UTF_8);

    /** The kinds of tickets. Their names are part of the encoding. */
    public enum Kind {
        /** Admits a new participant once, unless the call is locked. */
        ENTRY,
        /** Like {@link #ENTRY}, for a call with a waiting room. */
        WAITING,
        /** Returns a participant to its {@link Seat} once. Without a seat, the participant is a newcomer. */
        REENTRY,
        /**
         * Proves that a participant has entered the call. The bridge issues it. It cannot be used to enter, but the
         * participant can exchange it at any node for a {@link #REENTRY} ticket.
         */
        RECEIPT
    }

    /**
     * Returns a copy of this ticket of the kind {@link Kind#RECEIPT}, with which the participant can later request
     * re-entry to the call.
     */
    public AdmissionTicket receipt() {
        return new AdmissionTicket(
                Kind.RECEIPT, space, call, bridge, instance, account, nickname, owner, expires, nonce, grant, network);
    }

    /** Returns whether the holder has signed in to a registered account, and is therefore not a guest. */
    public boolean isSignedIn() {
        return network.equals(account);
    }

    public String sign(String secret) {
        byte[] payload = FORMAT.write(out -> {
            for (String field : new String[] {kind.name(), space, call, bridge, instance, account, nickname}) {
                out.writeUTF(field);
            }
            out.writeBoolean(owner);
            out.writeLong(expires.toEpochMilli());
            out.writeUTF(nonce);
            out.writeUTF(grant);
            out.writeUTF(network);
        });
        Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
        return base64.encodeToString(payload) + "." + base64.encodeToString(signature(payload, secret));
    }

    /**
     * Returns the ticket, or null if the text is malformed or its signature is wrong. The expiry is not checked.
     *
     * @param secrets returns the secret of a call bridge by its name, or null
     */
    public static @Nullable AdmissionTicket verify(String text, Function<String, @Nullable String> secrets) {
        int dot = text.indexOf('.');
        if (dot < 0 || text.length() > MAX_CHARS) {
            return null;
        }
        try {
            byte[] payload = Base64.getUrlDecoder().decode(text.substring(0, dot));
            byte[] signature = Base64.getUrlDecoder().decode(text.substring(dot + 1));
            AdmissionTicket ticket = FORMAT.read(
                    payload,
                    in -> new AdmissionTicket(
                            Kind.valueOf(in.readUTF()),
                            in.readUTF(),
                            in.readUTF(),
                            in.readUTF(),
                            in.readUTF(),
                            in.readUTF(),
                            in.readUTF(),
                            in.readBoolean(),
                            Instant.ofEpochMilli(in.readLong()),
                            in.readUTF(),
                            in.readUTF(),
                            in.readUTF()));
            String secret = secrets.apply(ticket.bridge());
            return secret != null && MessageDigest.isEqual(signature, signature(payload, secret)) ? ticket : null;
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    private static byte[] signature(byte[] payload, String secret) {
        return Hmac.of("HmacSHA256", secret.getBytes(StandardCharsets.UTF_8), PURPOSE, payload);
    }
}

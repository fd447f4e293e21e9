package org.trestle.feature.muc.occupantid;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.base.crypto.Hmac;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Computes anonymous occupant IDs (XEP-0421). */
public final class OccupantIds {
    public static final String NAMESPACE = "urn:xmpp:occupant-id:0";
    public static final ImplementedSpecification INFO =
            new ImplementedSpecification("XEP-0421", "Occupant identifiers for semi-anonymous MUCs", "1.0.1");

    /**
     * One {@code Mac} per thread. Creating one costs more than computing an occupant ID, and every room message needs
     * an ID.
     */
    private static final ThreadLocal<Mac> MAC = ThreadLocal.withInitial(() -> Hmac.newMac("HmacSHA256"));

    private OccupantIds() {}

    /**
     * Returns the occupant ID. It is the same for all sessions of an account in the room with this salt, and does not
     * reveal the account. A later account of the same name has another {@code identity}, and thus another ID.
     */
    public static String of(String salt, Jid user, long identity) {
        try {
            Mac mac = MAC.get();
            mac.init(new SecretKeySpec(salt.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
            if (identity != AccountIdentity.NONE) {
                // No JID begins with a zero byte, so the input differs from that of every address without an identity.
                mac.update(ByteBuffer.allocate(1 + Long.BYTES).putLong(1, identity));
            }
            byte[] id = mac.doFinal(user.bare().toString().getBytes(StandardCharsets.UTF_8));
            return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(id, 18));
        } catch (InvalidKeyException impossible) {
            throw new IllegalStateException("HmacSHA256 accepts keys of any length", impossible);
        }
    }

    public static Element element(String id) {
        return Element.of("occupant-id", NAMESPACE).attribute("id", id).build();
    }
}

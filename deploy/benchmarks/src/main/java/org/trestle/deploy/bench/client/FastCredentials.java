package org.trestle.deploy.bench.client;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.UUID;
import org.trestle.base.crypto.Hmac;

/** One client's token for FAST (XEP-0484), and its SASL2 requests (XEP-0388). Confined to the generator's event loop. */
final class FastCredentials {
    static final String SASL2 = "urn:xmpp:sasl:2";
    private static final String FAST = "urn:xmpp:fast:0";
    private static final String MECHANISM = "HT-SHA-256-NONE";

    private final String user;
    private final String userAgent = "<user-agent id='" + UUID.randomUUID() + "'/>";
    private String token = "";

    FastCredentials(String user) {
        this.user = user;
    }

    boolean hasToken() {
        return !token.isEmpty();
    }

    /** Returns a request that authenticates with the password and asks for a token. */
    String authenticateWithPassword(ScramClient scram) {
        return authenticate(
                "SCRAM-SHA-1",
                scram.initialResponse(),
                "<request-token xmlns='" + FAST + "' mechanism='" + MECHANISM + "'/>");
    }

    /** Returns a request that authenticates with the token, and that carries the request {@code inline}. */
    String authenticateWithToken(String inline) {
        byte[] proof = Hmac.of(
                "HmacSHA256", token.getBytes(StandardCharsets.UTF_8), "Initiator".getBytes(StandardCharsets.UTF_8));
        String message = user + '\0' + new String(proof, StandardCharsets.ISO_8859_1);
        return authenticate(
                MECHANISM,
                Base64.getEncoder().encodeToString(message.getBytes(StandardCharsets.ISO_8859_1)),
                "<fast xmlns='" + FAST + "'/>" + inline);
    }

    private String authenticate(String mechanism, String initialResponse, String requests) {
        return "<authenticate xmlns='" + SASL2 + "' mechanism='" + mechanism + "'><initial-response>" + initialResponse
                + "</initial-response>" + userAgent + requests + "</authenticate>";
    }

    /** Stores the token that a {@code <success/>} contains, if any. */
    void storeToken(String success) {
        int start = success.indexOf("<token ");
        if (start >= 0) {
            token = XmlTextSearch.attribute(success.substring(start), "token");
        }
    }
}

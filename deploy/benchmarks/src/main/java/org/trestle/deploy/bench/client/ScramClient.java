package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The client's side of one SCRAM-SHA-1 exchange (RFC 5802), with cached salted passwords so that the load is cheap to generate. */
public final class ScramClient {
    public static final String CHALLENGE_END = "</challenge>";

    private final String first;
    private final String password;
    private final Map<String, byte[]> salted;

    /** @param salted the cache of salted passwords, shared by all exchanges */
    public ScramClient(String user, Map<String, byte[]> salted) {
        this(user, XmppBenchmarkServer.PASSWORD, salted);
    }

    /** @param salted a cache that is used only with this password */
    public ScramClient(String user, String password, Map<String, byte[]> salted) {
        this.password = password;
        this.first = "n=" + user + ",r=" + Long.toHexString(System.nanoTime()) + user;
        this.salted = salted;
    }

    public String auth() {
        return "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='SCRAM-SHA-1'>" + initialResponse()
                + "</auth>";
    }

    public String initialResponse() {
        return base64("n,," + first);
    }

    /**
     * Returns the SASL response, with the client proof, to the server's challenge. {@code challenge} is the received
     * XML text and must end with {@link #CHALLENGE_END}.
     */
    public String response(String challenge) throws IOException {
        String encoded = challenge.substring(0, challenge.length() - CHALLENGE_END.length());
        String serverFirst = new String(
                Base64.getDecoder().decode(encoded.substring(encoded.lastIndexOf('>') + 1)), StandardCharsets.UTF_8);
        String withoutProof = "c=biws,r=" + field(serverFirst, 'r');
        String message = first + "," + serverFirst + "," + withoutProof;
        try {
            byte[] key = salted.computeIfAbsent(field(serverFirst, 's') + "/" + field(serverFirst, 'i'), this::pbkdf2);
            byte[] clientKey = hmac(key, "Client Key");
            byte[] signature = hmac(Digests.sha1().digest(clientKey), message);
            for (int i = 0; i < clientKey.length; i++) {
                clientKey[i] ^= signature[i];
            }
            String proof = withoutProof + ",p=" + Base64.getEncoder().encodeToString(clientKey);
            return "<response xmlns='urn:ietf:params:xml:ns:xmpp-sasl'>" + base64(proof) + "</response>";
        } catch (GeneralSecurityException missing) {
            throw new IOException(missing);
        }
    }

    private byte[] pbkdf2(String saltAndRounds) {
        int slash = saltAndRounds.lastIndexOf('/');
        byte[] salt = Base64.getDecoder().decode(saltAndRounds.substring(0, slash));
        int rounds = Integer.parseInt(saltAndRounds.substring(slash + 1));
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA1")
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, rounds, 160))
                    .getEncoded();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException(missing);
        }
    }

    private static String field(String message, char name) {
        for (String field : message.split(",")) {
            if (field.length() > 1 && field.charAt(0) == name && field.charAt(1) == '=') {
                return field.substring(2);
            }
        }
        throw new IllegalArgumentException("no " + name + " in " + message);
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(key, "HmacSHA1"));
        return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}

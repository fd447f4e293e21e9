package org.trestle.cluster.pki;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import org.trestle.base.crypto.Digests;
import org.trestle.base.crypto.Hmac;

/** The secret that the configured peers share. They prove that they know it, and never send it. */
public final class ClusterSecret {
    private final byte[] key;

    public ClusterSecret(byte[] secret) {
        key = Digests.sha256().digest(secret);
    }

    /** @param binding the SHA-256 of the server's certificate, so that an impostor cannot pass the request on */
    public byte[] proveRequest(byte[] request, byte[] binding) {
        return proof("trestle peer request 1\n", binding, request);
    }

    public boolean acceptsRequest(byte[] proof, byte[] request, byte[] binding) {
        return MessageDigest.isEqual(proveRequest(request, binding), proof);
    }

    /** @param nonce the requester's random bytes, so that the response cannot be replayed */
    public byte[] proveResponse(byte[] response, byte[] nonce) {
        return proof("trestle peer response 1\n", nonce, response);
    }

    public boolean acceptsResponse(byte[] proof, byte[] response, byte[] nonce) {
        return MessageDigest.isEqual(proveResponse(response, nonce), proof);
    }

    private byte[] proof(String purpose, byte[] context, byte[] message) {
        return Hmac.of(
                "HmacSHA256",
                key,
                purpose.getBytes(StandardCharsets.US_ASCII),
                Digests.sha256().digest(context),
                message);
    }
}

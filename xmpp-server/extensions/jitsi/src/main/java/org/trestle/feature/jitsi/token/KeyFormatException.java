package org.trestle.feature.jitsi.token;

/**
 * A file contains key material that cannot verify tokens. The message completes the sentence "The file contains …", and
 * never quotes the file.
 */
public final class KeyFormatException extends Exception {
    private static final long serialVersionUID = 1L;

    KeyFormatException(String content) {
        super(content, null, false, false);
    }

    static KeyFormatException privateKey() {
        return new KeyFormatException("a private key, which only the token issuer should have; give the public key "
                + "(openssl pkey -in FILE -pubout)");
    }

    static KeyFormatException unsupportedType() {
        return new KeyFormatException(
                "a key of an unsupported type; use RSA, EC with the curve P-256, P-384 or P-521, or Ed25519");
    }

    static KeyFormatException damaged() {
        return new KeyFormatException("no readable public key or certificate; check that it was copied completely");
    }
}

package org.trestle.base.crypto;

import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Computes an HMAC (RFC 2104), given its JCA algorithm name. */
public final class Hmac {
    private Hmac() {}

    /** Returns the HMAC of the concatenated {@code parts}. */
    public static byte[] of(String algorithm, byte[] key, byte[]... parts) {
        try {
            Mac mac = Mac.getInstance(algorithm);
            mac.init(new SecretKeySpec(key, algorithm));
            for (byte[] part : parts) {
                mac.update(part);
            }
            return mac.doFinal();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime lacks " + algorithm, missing);
        }
    }
}

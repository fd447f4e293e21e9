package org.trestle.base.crypto;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Computes an HMAC (RFC 2104), given its JCA algorithm name. */
public final class Hmac {
    /** Each thread's instances by algorithm. Creating one costs more than the HMAC of a short input, and a login needs several. */
    private static final ThreadLocal<Map<String, Mac>> INSTANCES = ThreadLocal.withInitial(HashMap::new);

    private Hmac() {}

    /** Returns the HMAC of the concatenated {@code parts}. */
    public static byte[] of(String algorithm, byte[] key, byte[]... parts) {
        try {
            Mac mac = INSTANCES.get().computeIfAbsent(algorithm, Hmac::newMac);
            mac.init(new SecretKeySpec(key, algorithm));
            for (byte[] part : parts) {
                mac.update(part);
            }
            return mac.doFinal();
        } catch (InvalidKeyException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Returns an instance without a key, for callers that reuse it. */
    public static Mac newMac(String algorithm) {
        try {
            return Mac.getInstance(algorithm);
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java runtime lacks " + algorithm, missing);
        }
    }
}

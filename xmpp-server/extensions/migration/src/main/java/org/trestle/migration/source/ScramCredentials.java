package org.trestle.migration.source;

import java.util.Base64;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;

/** Converts the stored SCRAM credentials of other servers, which often do not name their hash function. */
public final class ScramCredentials {
    private ScramCredentials() {}

    /** Infers the hash function from the length of the keys. */
    public static ScramKey of(byte[] salt, long iterations, byte[] storedKey, byte[] serverKey) {
        ScramHash hash = hash(storedKey.length);
        if (hash == null) {
            throw new IllegalArgumentException("the SCRAM keys are not those of SHA-1, SHA-256 or SHA-512");
        }
        return new ScramKey(hash, salt, (int) Math.min(iterations, Integer.MAX_VALUE), storedKey, serverKey);
    }

    /**
     * Decodes SCRAM credentials from Base64. Some versions of ejabberd encode them twice, so they are decoded again if
     * the length of the stored key matches no supported hash function.
     */
    public static ScramKey ofBase64(String salt, long iterations, String storedKey, String serverKey) {
        Base64.Decoder decoder = Base64.getMimeDecoder();
        boolean twice = hash(decoder.decode(storedKey).length) == null;
        Function<String, byte[]> decode = text -> twice ? decoder.decode(decoder.decode(text)) : decoder.decode(text);
        return of(decode.apply(salt), iterations, decode.apply(storedKey), decode.apply(serverKey));
    }

    /**
     * Returns the key if its hash function is the one that the input names. The length alone cannot tell SHA-256 from
     * SHA3-256.
     *
     * @param name a SASL mechanism, or ejabberd's name of the function
     */
    public static ScramKey requireHash(ScramKey key, String name) {
        String normalized =
                name.toUpperCase(Locale.ROOT).replaceFirst("^SHA$", "SHA1").replaceFirst("^SHA(\\d+)$", "SCRAM-SHA-$1");
        if (!normalized.equals(key.hash().mechanism())) {
            throw new IllegalArgumentException("the hash function " + name + " is unknown, or does not match the keys");
        }
        return key;
    }

    private static @Nullable ScramHash hash(int keyBytes) {
        return switch (keyBytes) {
            case 20 -> ScramHash.SHA_1;
            case 32 -> ScramHash.SHA_256;
            case 64 -> ScramHash.SHA_512;
            default -> null;
        };
    }
}

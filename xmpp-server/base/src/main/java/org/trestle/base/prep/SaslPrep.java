package org.trestle.base.prep;

import java.text.Normalizer;

/**
 * Prepares passwords like clients that follow RFC 5802 literally, with SASLprep (RFC 4013). It applies compatibility
 * mappings (superscript two to 2, the micro sign to mu, the trademark sign to two letters) and drops joiners. SASLprep
 * forbids characters newer than Unicode 3.2, but clients send them anyway, so nothing is rejected here.
 */
public final class SaslPrep {
    /** The characters that SASLprep removes (table B.1 of RFC 3454). */
    private static final String TO_NOTHING =
            "[\\u00ad\\u034f\\u1806\\u180b-\\u180d\\u200b-\\u200d\\u2060\\ufe00-\\ufe0f\\ufeff]";

    private SaslPrep() {}

    /**
     * Returns the SASLprep form of a password that {@link CredentialNormalizer#password} has prepared. It is usually the same text.
     */
    public static String of(String password) {
        if (password.chars().allMatch(character -> character < 0x80)) {
            return password;
        }
        String folded = Normalizer.normalize(password.replaceAll(TO_NOTHING, ""), Normalizer.Form.NFKC);
        return folded.isEmpty() ? password : folded;
    }
}

package org.trestle.cluster.pki;

import com.google.common.io.BaseEncoding;
import org.jspecify.annotations.Nullable;

/**
 * Base32 (RFC 4648 section 6) in lower case and without padding, so that a double click selects the whole text and case
 * does not matter.
 */
public final class Base32 {
    private static final BaseEncoding ENCODING =
            BaseEncoding.base32().lowerCase().omitPadding();

    private Base32() {}

    public static String encode(byte[] bytes) {
        return ENCODING.encode(bytes);
    }

    /** Returns null unless {@link #encode} yields exactly this text. Guava alone ignores the unused bits of the last character. */
    public static byte @Nullable [] decode(String text) {
        byte[] bytes = ENCODING.canDecode(text) ? ENCODING.decode(text) : null;
        return bytes != null && encode(bytes).equals(text) ? bytes : null;
    }
}

package org.trestle.auth.scram;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collection;

/** Hashes the offered mechanisms and binding types (XEP-0474 section 5.1), so that a client can detect a downgrade. */
final class DowngradeProtectionHash {
    private static final String BETWEEN_NAMES = "\u001e";
    private static final String BETWEEN_LISTS = "\u001f";

    private DowngradeProtectionHash() {}

    /** Returns the hash in base64. The names are ASCII, so character order equals byte order. */
    static String of(ScramHash hash, Collection<String> mechanisms, Collection<String> bindingTypes) {
        String text = sorted(mechanisms);
        if (!bindingTypes.isEmpty()) {
            text += BETWEEN_LISTS + sorted(bindingTypes);
        }
        return Base64.getEncoder().encodeToString(hash.hash(text.getBytes(StandardCharsets.US_ASCII)));
    }

    private static String sorted(Collection<String> names) {
        return String.join(BETWEEN_NAMES, names.stream().sorted().toList());
    }
}

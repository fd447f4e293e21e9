package org.trestle.base.prep;

import java.text.Normalizer;

/**
 * Prepares free-form text: resources, room nicknames and passwords. It follows OpaqueString (RFC 8265 section 4.2), but
 * allows every character that is visible or that changes how adjacent characters are displayed. Joiners, variation
 * selectors, direction marks and newly assigned letters occur in people's names, and other servers accept them.
 */
public final class OpaqueStringProfile {
    private OpaqueStringProfile() {}

    /**
     * Returns the canonical form, with all space characters mapped to U+0020 and composed to NFC. Throws
     * {@link IllegalArgumentException} for a control character, a line break or an unpaired surrogate. The message does
     * not quote the text.
     */
    public static String enforced(String text) {
        StringBuilder spaced = new StringBuilder(text.length());
        text.codePoints().forEach(point -> spaced.appendCodePoint(mapped(point)));
        return composed(spaced.toString());
    }

    private static int mapped(int point) {
        return switch (Character.getType(point)) {
            case Character.SPACE_SEPARATOR -> ' ';
            case Character.CONTROL, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR, Character.SURROGATE ->
                throw new IllegalArgumentException("it has a control character, a line break or an unpaired surrogate");
            default -> point;
        };
    }

    /**
     * Normalizes the text to NFC. Characters that are not in Unicode 13 are left unchanged, and the text on each side
     * of them is normalized separately. A runtime that knows only Unicode 13 behaves in this way, so the
     * result does not depend on the version of Java.
     */
    private static String composed(String text) {
        if (text.codePoints().allMatch(Unicode13Repertoire::has)) {
            return Normalizer.normalize(text, Normalizer.Form.NFC);
        }
        StringBuilder composed = new StringBuilder(text.length());
        int begin = 0;
        for (int at = 0; at < text.length(); ) {
            int point = text.codePointAt(at);
            int next = at + Character.charCount(point);
            if (!Unicode13Repertoire.has(point)) {
                composed.append(Normalizer.normalize(text.substring(begin, at), Normalizer.Form.NFC));
                composed.appendCodePoint(point);
                begin = next;
            }
            at = next;
        }
        return composed.append(Normalizer.normalize(text.substring(begin), Normalizer.Form.NFC))
                .toString();
    }
}

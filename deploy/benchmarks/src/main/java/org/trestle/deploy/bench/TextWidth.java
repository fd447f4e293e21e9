package org.trestle.deploy.bench;

import java.util.ArrayList;
import java.util.List;

/**
 * Estimates the width of text in an image. The reader's own sans-serif font is used, so the estimates are rounded up
 * from the widest common fonts. Text that fits by this estimate fits in all of them.
 */
final class TextWidth {
    private static final String NARROW = " ijl.,:;'|!()[]/-ftrI";
    private static final String WIDE = "mwMW%@…—";
    private static final double NARROW_EM = 0.49;
    private static final double WIDE_EM = 1.11;
    private static final double UPPER_EM = 0.86;
    private static final double OTHER_EM = 0.72;

    /** The width of regular text relative to bold text. */
    private static final double PLAIN = 0.92;

    private TextWidth() {}

    /** Returns the width in the same unit as the font size. */
    static int width(String text, int size, boolean bold) {
        double ems = text.codePoints().mapToDouble(TextWidth::ems).sum();
        return (int) Math.ceil(ems * size * (bold ? 1 : PLAIN));
    }

    private static double ems(int letter) {
        if (NARROW.indexOf(letter) >= 0) {
            return NARROW_EM;
        }
        if (WIDE.indexOf(letter) >= 0) {
            return WIDE_EM;
        }
        return Character.isUpperCase(letter) ? UPPER_EM : OTHER_EM;
    }

    /** Wraps text to the given width. A word that is wider than a line is truncated. */
    static List<String> wrap(String text, int size, boolean bold, int width) {
        List<String> lines = new ArrayList<>();
        String line = "";
        for (String word : text.strip().split("\\s+")) {
            String longer = line.isEmpty() ? word : line + " " + word;
            if (width(longer, size, bold) <= width) {
                line = longer;
            } else {
                if (!line.isEmpty()) {
                    lines.add(line);
                }
                line = cut(word, size, bold, width);
            }
        }
        lines.add(line);
        return lines;
    }

    /** Truncates text to the given width, ending it with an ellipsis if anything was removed. */
    static String cut(String text, int size, boolean bold, int width) {
        if (width(text, size, bold) <= width) {
            return text;
        }
        int end = text.length();
        while (end > 0 && width(text.substring(0, end) + "…", size, bold) > width) {
            end = text.offsetByCodePoints(end, -1);
        }
        return text.substring(0, end) + "…";
    }
}

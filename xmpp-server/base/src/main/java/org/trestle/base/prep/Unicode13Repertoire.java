package org.trestle.base.prep;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The characters of Unicode 13, by which all stored names and passwords are normalized. Each release of Java knows more
 * characters, and that must not change a stored name, or make two nodes normalize one name differently.
 */
final class Unicode13Repertoire {
    private static final String MISSING = "not-in-unicode-13.txt";

    /** The alternating start and end code points of the ranges that Unicode 13 lacks. */
    private static final int[] BOUNDS = read();

    private Unicode13Repertoire() {}

    static boolean has(int codePoint) {
        if (codePoint < BOUNDS[0]) {
            return true;
        }
        int found = Arrays.binarySearch(BOUNDS, codePoint);
        int before = found >= 0 ? found + 1 : -found - 1;
        return before % 2 == 0;
    }

    private static int[] read() {
        try (InputStream file = Unicode13Repertoire.class.getResourceAsStream(MISSING)) {
            if (file == null) {
                throw new IllegalStateException("this program lacks its file " + MISSING);
            }
            String ranges = new String(file.readAllBytes(), StandardCharsets.US_ASCII);
            return Arrays.stream(ranges.trim().split("\\s+"))
                    .flatMapToInt(range -> {
                        String[] ends = range.split("-", -1);
                        return Arrays.stream(new int[] {
                            Integer.parseInt(ends[0], 16), Integer.parseInt(ends[ends.length - 1], 16) + 1
                        });
                    })
                    .toArray();
        } catch (IOException damaged) {
            throw new UncheckedIOException(damaged);
        }
    }
}

package org.trestle.runtime.shell;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads arguments, environment variables and file names as UTF-8 regardless of the locale. Java decodes them with the
 * locale's encoding, and in the C locale every non-ASCII character is lost before {@code main} runs. The operating
 * system still has the original bytes.
 */
public final class Utf8Input {
    private static final char REPLACEMENT_CHARACTER = '\uFFFD';
    private static final boolean UTF_8 = "UTF-8".equals(System.getProperty("sun.jnu.encoding"));

    private Utf8Input() {}

    /** Returns the arguments of {@code main} as they were typed. Invalid UTF-8 becomes U+FFFD; see {@link #isValid}. */
    public static List<String> words(String[] decoded) throws IOException {
        List<String> words = new ArrayList<>(List.of(decoded));
        List<byte[]> typed = UTF_8 ? List.of() : entries("/proc/self/cmdline");
        // Count the command-line entries that precede the program's arguments: the executable and the JVM options.
        int before = typed.size() - decoded.length;
        for (int i = 0; i < decoded.length && before > 0; i++) {
            words.set(i, new String(typed.get(before + i), StandardCharsets.UTF_8));
        }
        return words;
    }

    /** Returns an environment variable, or null if it is unset or empty. */
    public static @Nullable String variable(String name) throws IOException {
        String value = System.getenv(name);
        if (value == null || value.isEmpty() || UTF_8) {
            return value == null || value.isEmpty() ? null : value;
        }
        String start = name.concat("=");
        for (byte[] entry : entries("/proc/self/environ")) {
            String whole = new String(entry, StandardCharsets.UTF_8);
            if (whole.startsWith(start)) {
                return whole.substring(start.length());
            }
        }
        return value;
    }

    /** Returns whether every character of the text was decoded successfully. */
    public static boolean isValid(String text) {
        return text.indexOf(REPLACEMENT_CHARACTER) < 0;
    }

    /**
     * Converts a file name to a path, encoding the name as UTF-8 regardless of the locale. In other locales the path is
     * built from an absolute file URI, because only such a URI can carry raw bytes.
     */
    public static Path path(String name) {
        if (UTF_8) {
            return Path.of(name);
        }
        StringBuilder uri = new StringBuilder("file://");
        String full = name.startsWith("/") ? name : "/proc/self/cwd/".concat(name);
        for (byte octet : full.getBytes(StandardCharsets.UTF_8)) {
            boolean plain =
                    (octet >= '-' && octet <= '9') || (octet >= 'a' && octet <= 'z') || (octet >= 'A' && octet <= 'Z');
            if (plain) {
                uri.append((char) octet);
            } else {
                uri.append('%')
                        .append(Character.forDigit(octet >> 4 & 15, 16))
                        .append(Character.forDigit(octet & 15, 16));
            }
        }
        return Path.of(URI.create(uri.toString()));
    }

    /** Returns the absolute path of an existing file. */
    static String name(Path file) throws IOException {
        return UTF_8
                ? file.toAbsolutePath().toString()
                : file.toRealPath().toUri().getPath();
    }

    private static List<byte[]> entries(String file) throws IOException {
        byte[] all = Files.readAllBytes(Path.of(file));
        List<byte[]> entries = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < all.length; i++) {
            if (all[i] == 0) {
                entries.add(Arrays.copyOfRange(all, start, i));
                start = i + 1;
            }
        }
        return entries;
    }
}

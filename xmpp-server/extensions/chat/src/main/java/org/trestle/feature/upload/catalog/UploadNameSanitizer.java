package org.trestle.feature.upload.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Makes the file names and media types that clients supply safe for URLs and headers. */
public final class UploadNameSanitizer {
    public static final String PATH_PREFIX = "/upload/";
    public static final String BINARY_TYPE = "application/octet-stream";
    static final int MAX_NAME_BYTES = 255;

    private static final int MAX_EXTENSION_CHARS = 16;
    private static final Pattern PATH = Pattern.compile(PATH_PREFIX + "([0-9a-f]{32})/([^/]+)");

    /**
     * Matches the characters that are unsafe in a file name: path separators, control characters, and Unicode direction
     * marks, which can disguise an extension.
     */
    private static final Pattern UNSAFE = Pattern.compile("[/\\\\\\p{Cc}\\p{Cs}\\u202a-\\u202e\\u2066-\\u2069]");

    /**
     * The media types that a browser can display without running scripts. The pattern admits no plus sign, which
     * excludes XML types such as {@code image/svg+xml}.
     */
    private static final Pattern DISPLAYABLE =
            Pattern.compile("image/(png|jpeg|gif|webp|avif|heic|heif|bmp)|(audio|video)/[a-z0-9.-]{1,40}|text/plain");

    /**
     * The media types of documents that are safe to serve as attachments: a browser cannot use them as a page, a script
     * or a style sheet.
     */
    private static final Pattern DOCUMENT = Pattern.compile(
            "application/(pdf|zip|gzip|ogg|msword|vnd\\.[a-z0-9.-]{1,80})|text/(vcard|x-vcard|calendar|csv)");

    private UploadNameSanitizer() {}

    /** The ID and the file name in a decoded URL path. */
    public record Address(String id, String name) {}

    /** Parses a decoded URL path, or returns null if it does not have the form of an upload's path. */
    public static @Nullable Address parsePath(String path) {
        Matcher match = PATH.matcher(path);
        return match.matches() ? new Address(match.group(1), match.group(2)) : null;
    }

    /** Returns a name that is one path segment of at most 255 bytes. A name that is too long keeps its extension. */
    static String fileName(String requested) {
        String name = UNSAFE.matcher(requested).replaceAll("_");
        if (name.equals(".") || name.equals("..")) {
            return "file";
        }
        int dot = name.lastIndexOf('.');
        String extension = dot > 0 && name.length() - dot <= MAX_EXTENSION_CHARS ? name.substring(dot) : "";
        CharBuffer stem = CharBuffer.wrap(name, 0, name.length() - extension.length());
        // Find how much of the name fits into the byte limit. The encoder advances the position of "stem" only past
        // whole characters that fit.
        UTF_8.newEncoder().encode(stem, ByteBuffer.allocate(MAX_NAME_BYTES - extension.getBytes(UTF_8).length), true);
        return name.substring(0, stem.position()) + extension;
    }

    /**
     * Returns the media type with which a file is served. Any type that is not known to be harmless becomes
     * {@link #BINARY_TYPE}. Files are served from the same origin as the web console, whose pages could otherwise load
     * an uploaded file as a script.
     */
    static String contentType(@Nullable String requested) {
        String type =
                requested == null ? "" : requested.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        return isDisplayable(type) || DOCUMENT.matcher(type).matches() ? type : BINARY_TYPE;
    }

    /** Returns whether a browser may show a file of this type instead of saving it. */
    public static boolean isDisplayable(String type) {
        return DISPLAYABLE.matcher(type).matches();
    }

    /** Encodes everything except the unreserved characters of RFC 3986 2.3. */
    public static String percentEncode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20").replace("*", "%2A");
    }
}

package org.trestle.feature.calls.space;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.trestle.base.error.ErrorCategory;

/** The operator's pictures on the join page. Each must fit into one row of the replicated state. */
public enum JoinPageImage {
    LOGO(100),
    BACKGROUND(480);

    private static final String PNG_START = "\u0089PNG\r\n\u001a\n";
    private static final String JPEG_START = "\u00ff\u00d8\u00ff";
    private static final String JPEG_END = "\u00ff\u00d9";
    private static final int RIFF_HEADER_BYTES = 8;

    private final int maxKibibytes;

    JoinPageImage(int maxKibibytes) {
        this.maxKibibytes = maxKibibytes;
    }

    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the path at which every node and edge serves this picture. */
    public String path() {
        return "/api/join/" + id();
    }

    /**
     * Returns the media type of a file. SVG is not accepted, because it can contain scripts.
     *
     * @throws MeetingSpaceException if the file is too large, has another format, or lacks the end of its format
     */
    public String typeOf(byte[] file) {
        if (file.length > maxKibibytes << 10) {
            throw invalid("may have at most " + maxKibibytes + " KiB, but the file has " + ((file.length + 1023) >> 10)
                    + " KiB; scale it down, or save it as JPEG or WebP");
        }
        String bytes = new String(file, StandardCharsets.ISO_8859_1);
        if (bytes.startsWith(PNG_START) && bytes.contains("IEND")) {
            return "image/png";
        }
        if (bytes.startsWith(JPEG_START) && bytes.contains(JPEG_END)) {
            return "image/jpeg";
        }
        if (bytes.startsWith("RIFF")
                && bytes.startsWith("WEBP", RIFF_HEADER_BYTES)
                && ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).getInt(4) == file.length - RIFF_HEADER_BYTES) {
            return "image/webp";
        }
        throw invalid("must be a complete PNG, JPEG or WebP file");
    }

    private MeetingSpaceException invalid(String problem) {
        return new MeetingSpaceException(
                ErrorCategory.INVALID, "the " + id() + " " + problem + "; nothing was changed");
    }
}

package org.trestle.feature.reachability;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Encodes rows of strings as a single string without spaces, which an operator can copy between terminals. The encoding
 * includes a checksum.
 */
public final class CopyPasteTokenCodec {
    private static final int MAX_DECODED_BYTES = 128 << 10;

    private CopyPasteTokenCodec() {}

    public static String encode(String prefix, List<List<String>> rows) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(StringRowJsonCodec.encode(rows));
        } catch (IOException inMemory) {
            throw new UncheckedIOException(inMemory);
        }
        return prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    /**
     * Decodes a string that an operator has pasted. White space is ignored, because terminals insert it into long
     * lines.
     *
     * @param what the name of the value in the error message
     */
    static <T> T decode(String prefix, String text, String what, Function<List<List<String>>, T> parser)
            throws ConsoleException {
        String word = text.replaceAll("(?U)\\s", "");
        if (!word.startsWith(prefix)) {
            throw new ConsoleException("this is not a " + what + ", which starts with " + prefix);
        }
        try (InputStream in = new InflaterInputStream(
                new ByteArrayInputStream(Base64.getUrlDecoder().decode(word.substring(prefix.length()))))) {
            byte[] decoded = in.readNBytes(MAX_DECODED_BYTES + 1);
            if (decoded.length > MAX_DECODED_BYTES) {
                throw new ConsoleException("the " + what + " is larger than " + (MAX_DECODED_BYTES >> 10) + " KiB");
            }
            return parser.apply(StringRowJsonCodec.decode(decoded));
        } catch (IOException | UncheckedIOException | IllegalArgumentException | IndexOutOfBoundsException damaged) {
            throw new ConsoleException("the " + what + " is incomplete or damaged; copy all of it again", damaged);
        }
    }
}

package org.trestle.base.io;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;

/**
 * The encoding of row values and small inter-node messages: one byte with the format version, followed by the fields.
 *
 * <p>An instance reads only its own version. It rejects a later version as newer, and an earlier one as damaged, so raising the
 * version of an existing instance makes the stored rows unreadable. A new format needs a further instance, and a decoder that
 * selects the instance by the first byte, as in {@code AccountRow}.
 *
 * @param version starts at 1
 */
public record VersionedEncoding(int version) {

    /** Writes the fields of one value, which follow the version byte. */
    public interface Writer {
        void write(DataOutputStream out) throws IOException;
    }

    /** Reads the fields in the order in which they were written. */
    public interface Reader<T> {
        T read(DataInputStream in) throws IOException;
    }

    public byte[] write(Writer fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            write(bytes, fields);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    /** Like {@link #write(Writer)}, but streams the bytes. */
    public void write(OutputStream to, Writer fields) throws IOException {
        DataOutputStream out = new DataOutputStream(to);
        out.writeByte(version);
        fields.write(out);
        out.flush();
    }

    /**
     * Decodes the bytes. Throws {@link UnreadableDataException} if they are corrupt or have another version, and no other
     * exception.
     */
    public <T> T read(byte[] bytes, Reader<T> fields) {
        try {
            return fields.read(open(new ByteArrayInputStream(bytes)));
        } catch (UnreadableDataException known) {
            throw known;
        } catch (EOFException cut) {
            throw UnreadableDataException.damaged("it is truncated", cut);
        } catch (IOException | RuntimeException damaged) {
            throw UnreadableDataException.damaged(String.valueOf(damaged.getMessage()), damaged);
        }
    }

    /** Checks the version and returns a stream positioned at the first field. */
    public DataInputStream open(InputStream from) throws IOException {
        DataInputStream in = new DataInputStream(from);
        int written = in.readUnsignedByte();
        if (written > version) {
            throw UnreadableDataException.newer();
        }
        if (written < version) {
            throw UnreadableDataException.damaged("its format version is " + written + " instead of " + version, null);
        }
        return in;
    }

    /** Writes the texts, prefixed with their number in four bytes. */
    public static void writeTexts(DataOutputStream out, Collection<String> texts) throws IOException {
        out.writeInt(texts.size());
        for (String text : texts) {
            out.writeUTF(text);
        }
    }

    /** Adds the texts that {@link #writeTexts} has written to a collection. */
    public static void readTexts(DataInputStream in, Collection<String> texts) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            texts.add(in.readUTF());
        }
    }

    /** Writes a text of any length, prefixed with its size in four bytes. */
    public static void longText(DataOutputStream out, String text) throws IOException {
        bytes(out, text.getBytes(StandardCharsets.UTF_8));
    }

    public static String longText(DataInputStream in) throws IOException {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }

    /** Writes a byte array, prefixed with its length in four bytes. */
    public static void bytes(DataOutputStream out, byte[] value) throws IOException {
        out.writeInt(value.length);
        out.write(value);
    }

    public static byte[] bytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0) {
            throw new IOException("invalid field length " + length);
        }
        // readNBytes allocates only as much memory as the input contains, so a corrupt length is harmless.
        byte[] value = in.readNBytes(length);
        if (value.length < length) {
            throw new EOFException();
        }
        return value;
    }
}

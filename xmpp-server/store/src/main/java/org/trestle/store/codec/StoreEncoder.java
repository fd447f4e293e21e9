package org.trestle.store.codec;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.Varint;
import org.trestle.store.ArchiveIdentifier;

/** Writes the fields that {@link StoreDecoder} reads. */
public final class StoreEncoder {
    private byte[] buffer;
    private int size;

    public StoreEncoder(int expectedBytes) {
        buffer = new byte[expectedBytes];
    }

    /** Writes a {@link Varint}, which may be negative. */
    public StoreEncoder number(long value) {
        reserve(Varint.MAX_BYTES);
        Varint.write(value, this, (encoder, next) -> encoder.buffer[encoder.size++] = (byte) next);
        return this;
    }

    public StoreEncoder flag(boolean value) {
        return number(value ? 1 : 0);
    }

    public StoreEncoder bytes(byte[] value) {
        number(value.length).reserve(value.length);
        System.arraycopy(value, 0, buffer, size, value.length);
        size += value.length;
        return this;
    }

    public StoreEncoder text(String value) {
        return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    public StoreEncoder optionalText(@Nullable String value) {
        return value == null ? flag(false) : flag(true).text(value);
    }

    public StoreEncoder archive(ArchiveIdentifier archive) {
        return text(archive.owner()).text(archive.name());
    }

    /** Writes the size of a list, and then lets {@code writer} write each item. */
    public <T> StoreEncoder list(List<T> items, Consumer<T> writer) {
        number(items.size());
        items.forEach(writer);
        return this;
    }

    public byte[] toBytes() {
        return Arrays.copyOf(buffer, size);
    }

    private void reserve(int bytes) {
        if (buffer.length - size < bytes) {
            buffer = Arrays.copyOf(buffer, Math.max(2 * buffer.length, size + bytes + 16));
        }
    }
}

package org.trestle.store.codec;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.Varint;
import org.trestle.store.ArchiveIdentifier;

/**
 * Reads the fields that {@link StoreEncoder} wrote. Length fields in the input are not trusted, and malformed input
 * causes an {@link IllegalArgumentException}.
 */
public final class StoreDecoder {
    private final byte[] input;
    private int position;

    public StoreDecoder(byte[] input) {
        this.input = input;
    }

    public long number() {
        return Varint.read(this, StoreDecoder::nextByte);
    }

    private byte nextByte() {
        if (position == input.length) {
            throw new IllegalArgumentException("a number is truncated");
        }
        return input[position++];
    }

    public boolean flag() {
        return number() != 0;
    }

    public byte[] bytes() {
        int length = length();
        position += length;
        return Arrays.copyOfRange(input, position - length, position);
    }

    public String text() {
        int length = length();
        position += length;
        return new String(input, position - length, length, StandardCharsets.UTF_8);
    }

    public @Nullable String optionalText() {
        return flag() ? text() : null;
    }

    public ArchiveIdentifier archive() {
        return new ArchiveIdentifier(text(), text());
    }

    public <T> List<T> list(Supplier<T> reader) {
        List<T> items = new ArrayList<>();
        for (int left = length(); left > 0; left--) {
            items.add(reader.get());
        }
        return items;
    }

    public boolean hasMore() {
        return position < input.length;
    }

    /** Verifies that the whole input has been read, and returns {@code value}. */
    public <T> T end(T value) {
        if (position != input.length) {
            throw new IllegalArgumentException((input.length - position) + " unexpected bytes at the end");
        }
        return value;
    }

    private int length() {
        long length = number();
        if (length < 0 || length > input.length - position) {
            throw new IllegalArgumentException("a field is longer than the input");
        }
        return (int) length;
    }
}

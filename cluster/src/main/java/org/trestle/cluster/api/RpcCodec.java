package org.trestle.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.function.Function;

/**
 * The encoding of the request or the reply of an {@link RpcMethod}. The previous release must be able to read and write it.
 *
 * @param decoder throws if the bytes are unreadable
 */
public record RpcCodec<T>(Function<T, byte[]> encoder, Function<byte[], T> decoder) {
    /** The type of a request or reply without content. */
    public enum None {
        VALUE
    }

    /** Writes no bytes, and ignores those that a later release may send. */
    public static final RpcCodec<None> NONE = new RpcCodec<>(_ -> new byte[0], _ -> None.VALUE);

    public static final RpcCodec<String> TEXT =
            new RpcCodec<>(text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));

    /** Returns the codec of a type that is converted to and from this codec's type. */
    public <U> RpcCodec<U> map(Function<U, T> write, Function<T, U> read) {
        return new RpcCodec<>(write.andThen(encoder), decoder.andThen(read));
    }
}

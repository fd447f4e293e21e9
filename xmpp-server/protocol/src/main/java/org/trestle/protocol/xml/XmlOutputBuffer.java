package org.trestle.protocol.xml;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import java.nio.charset.StandardCharsets;

/**
 * Collects the small pieces of a serialized element in a byte array, and copies them to the {@code ByteBuf} in one
 * call. This is faster, because the checks in each {@code ByteBuf} call cost more than copying a few bytes. Each thread
 * has one instance, which handles one element at a time until {@link #flush}.
 */
public final class XmlOutputBuffer {
    private static final int CAPACITY_BYTES = 2048;
    private static final int ASCII = 128;

    /** The ASCII characters that need no escaping in an attribute value. */
    private static final boolean[] PLAIN = new boolean[ASCII];

    static {
        for (char c = 0; c < ASCII; c++) {
            PLAIN[c] = XmlWriter.escaped(c, true) == null;
        }
    }

    private static final FastThreadLocal<XmlOutputBuffer> OWN = new FastThreadLocal<>() {
        @Override
        protected XmlOutputBuffer initialValue() {
            return new XmlOutputBuffer();
        }
    };

    private final byte[] pending = new byte[CAPACITY_BYTES];
    private int length;

    private XmlOutputBuffer() {}

    /** Returns this thread's instance after clearing it. */
    public static XmlOutputBuffer begin() {
        XmlOutputBuffer own = OWN.get();
        own.length = 0;
        return own;
    }

    /** Appends serialized XML unchanged. */
    public void raw(ByteBuf out, byte[] xml) {
        if (xml.length > CAPACITY_BYTES - length) {
            flush(out);
            out.writeBytes(xml);
        } else {
            System.arraycopy(xml, 0, pending, length, xml.length);
            length += xml.length;
        }
    }

    /** Appends a quoted attribute value. Plain ASCII causes no allocation. */
    public void quoted(ByteBuf out, String value) {
        if (!plain(value)) {
            raw(out, quoted(value));
        }
    }

    /** Returns a quoted attribute value as a new array. */
    public static byte[] quoted(String value) {
        String text = value;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c < ASCII ? !PLAIN[c] : c >= Character.MIN_SURROGATE) {
                StringBuilder escaped = new StringBuilder();
                XmlWriter.escape(escaped, value, true);
                text = escaped.toString();
                break;
            }
        }
        return ("'" + text + "'").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Appends the value in quotes and returns true if it is ASCII, needs no escaping and fits into the array. Otherwise
     * appends nothing and returns false.
     */
    private boolean plain(String value) {
        int count = value.length();
        int from = length + 1;
        if (count >= CAPACITY_BYTES - from) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            char c = value.charAt(i);
            if (c >= ASCII || !PLAIN[c]) {
                return false;
            }
            pending[from + i] = (byte) c;
        }
        pending[length] = '\'';
        pending[from + count] = '\'';
        length = from + count + 1;
        return true;
    }

    public void flush(ByteBuf out) {
        out.writeBytes(pending, 0, length);
        length = 0;
    }
}

package org.trestle.xmpp.xml;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import java.nio.charset.StandardCharsets;

/**
 * Gathers the small parts of an element in an array, and gives them to a buffer in one piece: each call of a buffer has checks that cost
 * more than a few bytes do. Each thread has one, for one element at a time, which ends with {@link #flush}.
 */
public final class XmlBytes {
    private static final int ROOM = 2048;
    private static final int ASCII = 128;

    /** Characters that stand for themselves in an attribute, with one byte. */
    private static final boolean[] PLAIN = new boolean[ASCII];

    static {
        for (char c = 0; c < ASCII; c++) {
            PLAIN[c] = XmlWriter.escaped(c, true) == null;
        }
    }

    private static final FastThreadLocal<XmlBytes> OWN = new FastThreadLocal<>() {
        @Override
        protected XmlBytes initialValue() {
            return new XmlBytes();
        }
    };

    private final byte[] gathered = new byte[ROOM];
    private int length;

    private XmlBytes() {}

    /** That of this thread, empty. */
    public static XmlBytes begin() {
        XmlBytes own = OWN.get();
        own.length = 0;
        return own;
    }

    /** Appends XML as it is. */
    public void raw(ByteBuf out, byte[] xml) {
        if (xml.length > ROOM - length) {
            flush(out);
            out.writeBytes(xml);
        } else {
            System.arraycopy(xml, 0, gathered, length, xml.length);
            length += xml.length;
        }
    }

    /** Appends the value of an attribute with its quotes; makes no objects for plain ASCII. */
    public void quoted(ByteBuf out, String value) {
        if (!plain(value)) {
            raw(out, quoted(value));
        }
    }

    /** The same as bytes of its own. */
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

    /** False when it is not, or does not fit: nothing is appended then. */
    private boolean plain(String value) {
        int count = value.length();
        int from = length + 1;
        if (count >= ROOM - from) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            char c = value.charAt(i);
            if (c >= ASCII || !PLAIN[c]) {
                return false;
            }
            gathered[from + i] = (byte) c;
        }
        gathered[length] = '\'';
        gathered[from + count] = '\'';
        length = from + count + 1;
        return true;
    }

    public void flush(ByteBuf out) {
        out.writeBytes(gathered, 0, length);
        length = 0;
    }
}

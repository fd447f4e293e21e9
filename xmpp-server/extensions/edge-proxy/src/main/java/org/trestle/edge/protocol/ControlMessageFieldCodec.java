package org.trestle.edge.protocol;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.base.text.TerminalEscaper;

/** Encodes the compound fields of control messages. Invalid input causes an {@link IOException}. */
final class ControlMessageFieldCodec {
    private ControlMessageFieldCodec() {}

    /** Writes one element. */
    interface ElementWriter<T> {
        void write(T element) throws IOException;
    }

    /** Reads one element. */
    interface ElementSource<T> {
        T read() throws IOException;
    }

    static <T> void list(DataOutputStream out, Collection<T> elements, ElementWriter<T> each) throws IOException {
        out.writeInt(elements.size());
        for (T element : elements) {
            each.write(element);
        }
    }

    static <T> List<T> list(DataInputStream in, int maxElements, ElementSource<T> each) throws IOException {
        int size = in.readInt();
        if (size < 0 || size > maxElements) {
            throw new IOException("a list has " + size + " elements; the limit is " + maxElements);
        }
        List<T> elements = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            elements.add(each.read());
        }
        return elements;
    }

    static <V> Map<String, V> map(DataInputStream in, int maxElements, ElementSource<V> value) throws IOException {
        Map<String, V> map = new TreeMap<>();
        list(in, maxElements, () -> Map.entry(text(in), value.read()))
                .forEach(entry -> map.put(entry.getKey(), entry.getValue()));
        return map;
    }

    /** Reads a text and escapes its control characters, because texts from the peer reach logs and terminals. */
    static String text(DataInputStream in) throws IOException {
        return TerminalEscaper.of(in.readUTF());
    }

    static void address(DataOutputStream out, InetAddress address) throws IOException {
        byte[] octets = address.getAddress();
        out.writeByte(octets.length);
        out.write(octets);
    }

    static InetAddress address(DataInputStream in) throws IOException {
        byte[] octets = new byte[in.readUnsignedByte()];
        in.readFully(octets);
        return InetAddress.getByAddress(octets);
    }

    static void socket(DataOutputStream out, InetSocketAddress socket) throws IOException {
        address(out, socket.getAddress());
        out.writeShort(socket.getPort());
    }

    static InetSocketAddress socket(DataInputStream in) throws IOException {
        return new InetSocketAddress(address(in), in.readUnsignedShort());
    }
}

package org.trestle.protocol.xml;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * Translates between the content namespaces of clients, components and servers (RFC 6120 4.8.3). It rewrites a stanza's content so
 * that the elements in any of them inherit the namespace of the stanza, and are therefore right on every stream. Whatever is inside
 * an element of another namespace, such as a forwarded stanza, stays as it is. The content never grows.
 */
public final class ContentNamespace {
    private static final byte[] COMMON_START = "jabber:".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CDATA_END = "]]>".getBytes(StandardCharsets.US_ASCII);

    /** The content was checked against the limits of its stream. */
    private static final XmlLimits UNLIMITED = new XmlLimits(1024, 2, Integer.MAX_VALUE, Integer.MAX_VALUE, 8, 16);

    private final byte[] in;
    private final RawTag tag = new RawTag(UNLIMITED);
    private final ByteArrayOutputStream out;

    /** The prefixes of the stanza and of its open descendants in a content namespace, innermost first. */
    private final Deque<NamespaceScope> open = new ArrayDeque<>();

    /** The number of open elements from the outermost one in another namespace. */
    private int foreignDepth;

    private int copied;

    private ContentNamespace(byte[] in) {
        this.in = in;
        this.out = new ByteArrayOutputStream(in.length);
        open.push(NamespaceScope.root(Namespaces.CLIENT));
    }

    /** Translates the well-formed content of a stanza. Returns the same array if nothing has to change. */
    public static byte[] inherit(byte[] content) {
        return mayDeclare(content) ? new ContentNamespace(content).translate() : content;
    }

    static boolean is(String namespace) {
        return namespace.equals(Namespaces.CLIENT)
                || namespace.equals(Namespaces.COMPONENT)
                || namespace.equals(Namespaces.SERVER);
    }

    /** Returns whether attribute {@code i} of a tag, which is a declaration, has a content namespace as its value. */
    static boolean isDeclaredBy(RawTag tag, byte[] in, int i) {
        byte first = in[tag.values[i]];
        return (first == 'j' || first == '&') && is(tag.value(i));
    }

    /** A character reference can spell any part of a namespace. */
    private static boolean mayDeclare(byte[] content) {
        for (int at = 0; at < content.length - 1; at++) {
            if (content[at] == 'j'
                    ? startsWith(content, at, COMMON_START)
                    : content[at] == '&' && content[at + 1] == '#') {
                return true;
            }
        }
        return false;
    }

    private static boolean startsWith(byte[] content, int at, byte[] text) {
        return Arrays.equals(content, at, Math.min(content.length, at + text.length), text, 0, text.length);
    }

    private byte[] translate() {
        int at = 0;
        while (at < in.length) {
            if (in[at] != '<') {
                at++;
            } else if (in[at + 1] == '!') {
                at = endOfCdata(at);
            } else {
                int end = endOfTag(at);
                tag.read(in, at, end);
                onTag();
                at = end;
            }
        }
        if (copied == 0) {
            return in;
        }
        omit(in.length, in.length);
        return out.toByteArray();
    }

    private int endOfCdata(int from) {
        int at = from;
        while (in[at] != ']' || !startsWith(in, at, CDATA_END)) {
            at++;
        }
        return at + CDATA_END.length;
    }

    private int endOfTag(int from) {
        int at = from;
        for (byte quote = 0; quote != 0 || in[at] != '>'; at++) {
            if (quote == 0 && (in[at] == '"' || in[at] == '\'')) {
                quote = in[at];
            } else if (in[at] == quote) {
                quote = 0;
            }
        }
        return at + 1;
    }

    private void onTag() {
        if (foreignDepth > 0) {
            foreignDepth += tag.end ? -1 : tag.empty ? 0 : 1;
        } else if (tag.end) {
            open.pop();
            omitPrefix();
        } else {
            onStartTag();
        }
    }

    private void onStartTag() {
        NamespaceScope scope = open.element();
        int declaration = -1;
        for (int i = 0; i < tag.attributes; i++) {
            if (tag.isDeclaration(i)) {
                scope = new NamespaceScope(tag.colons[i] < 0 ? "" : tag.local(i), tag.value(i), scope);
                declaration = tag.colons[i] < 0 ? i : declaration;
            }
        }
        // An element that gives its children another default namespace cannot lose its prefix.
        if (!is(scope.ofElement(InternedXmlNames.of(in, tag.nameFrom, tag.nameTo)))
                || (declaration >= 0 && !is(tag.value(declaration)))) {
            foreignDepth = tag.empty ? 0 : 1;
            return;
        }
        omitPrefix();
        if (declaration >= 0) {
            omit(tag.names[declaration] - 1, tag.valueEnds[declaration] + 1);
        }
        if (!tag.empty) {
            open.push(scope);
        }
    }

    private void omitPrefix() {
        if (tag.colon >= 0) {
            omit(tag.nameFrom, tag.colon + 1);
        }
    }

    private void omit(int from, int to) {
        out.write(in, copied, from - copied);
        copied = to;
    }
}

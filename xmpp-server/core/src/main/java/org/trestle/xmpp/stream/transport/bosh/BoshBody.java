package org.trestle.xmpp.stream.transport.bosh;

import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/** The content of one BOSH request: a {@code body} element that wraps stream elements (XEP-0124 5). */
public final class BoshBody {
    static final String NAMESPACE = "http://jabber.org/protocol/httpbind";
    static final String XMPP = "urn:xmpp:xbosh";

    /** The largest request ID that every client can represent exactly (XEP-0124 14.1). */
    private static final long MAX_REQUEST_ID = (1L << 53) - 1;

    private static final int ATTRIBUTE_OVERHEAD_BYTES = 96;

    private final Tokenizer tokenizer;
    private final StartTag tag;
    private final long rid;
    private boolean headerDue;
    private boolean empty = true;
    private boolean finished;

    private BoshBody(Tokenizer tokenizer, StartTag tag, long rid) {
        this.tokenizer = tokenizer;
        this.tag = tag;
        this.rid = rid;
    }

    /** Parses the start tag. Returns null if it is not a BOSH body or has no valid request ID. */
    public static @Nullable BoshBody read(byte[] content) {
        Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
        tokenizer.append(Unpooled.wrappedBuffer(content));
        if (tokenizer.next() instanceof Token.Header header && header.tag().is("body", NAMESPACE)) {
            long rid = number(header.tag(), "rid", -1);
            return rid > 0 && rid <= MAX_REQUEST_ID ? new BoshBody(tokenizer, header.tag(), rid) : null;
        }
        return null;
    }

    private static long number(StartTag tag, String name, long fallback) {
        String text = tag.attribute(name);
        return text != null && text.matches("\\d{1,16}") ? Long.parseLong(text) : fallback;
    }

    /** Returns the memory that the unread content and the attributes occupy. */
    long bytes() {
        long bytes = tokenizer.capacity();
        for (Attribute each : tag.attributes()) {
            bytes += ATTRIBUTE_OVERHEAD_BYTES
                    + each.name().length()
                    + each.value().length();
        }
        return bytes;
    }

    long rid() {
        return rid;
    }

    /**
     * Returns the value of an integer attribute, but at most {@code max}. Returns {@code max} if the attribute is
     * missing or malformed.
     */
    int atMost(String name, int max) {
        return (int) Math.min(number(tag, name, max), max);
    }

    @Nullable
    public String attribute(String name) {
        return tag.attribute(name);
    }

    /** Returns an integer attribute, or {@code fallback} if it is missing or malformed. */
    long number(String name, long fallback) {
        return number(tag, name, fallback);
    }

    /** Whether the client requests a pause of a permitted length (XEP-0124 10). */
    boolean pauses() {
        long seconds = number("pause", 0);
        return seconds > 0 && seconds <= BoshParameters.MAX_PAUSE_SECONDS;
    }

    boolean terminates() {
        return "terminate".equals(tag.attribute("type"));
    }

    /** Whether the request restarts the stream (XEP-0206 5). */
    boolean restarts() {
        return "true".equals(xmpp("restart")) || "1".equals(xmpp("restart"));
    }

    private @Nullable String xmpp(String name) {
        for (Attribute each : tag.attributes()) {
            if (each.name().equals(name) && each.namespace().equals(XMPP)) {
                return each.value();
            }
        }
        return null;
    }

    /** Marks this request as opening the stream, so that its first token is a stream header. */
    BoshBody withStreamHeader() {
        headerDue = true;
        return this;
    }

    void withLimits(XmlLimits limits) {
        tokenizer.withLimits(limits);
    }

    /** Whether the body had no child elements. Valid once the body has been read completely. */
    boolean isEmpty() {
        return empty;
    }

    /** Returns the next stream token, or null at the end of the body. */
    @Nullable
    public Token next(@Nullable String domain) {
        if (headerDue) {
            headerDue = false;
            return new Token.Header(new StartTag(Namespaces.STREAM, "stream", header(domain), Namespaces.CLIENT));
        }
        if (finished) {
            return null;
        }
        Token token = tokenizer.next();
        if (token instanceof Token.Child) {
            empty = false;
            return token;
        }
        finished = true;
        if (token instanceof Token.Close) {
            return terminates() ? token : null;
        }
        return token != null
                ? token
                : new Token.Violation(Token.Rule.NOT_WELL_FORMED, "a request must contain one complete element");
    }

    /**
     * Builds the attributes of an equivalent TCP stream header. A restart request may omit the domain and the version.
     */
    private List<Attribute> header(@Nullable String domain) {
        List<Attribute> attributes = new ArrayList<>();
        String to = tag.attribute("to");
        String version = xmpp("version");
        add(attributes, "to", to == null ? domain : to);
        add(attributes, "from", tag.attribute("from"));
        add(attributes, "version", version == null && domain != null ? "1.0" : version);
        String lang = tag.lang();
        if (lang != null) {
            attributes.add(new Attribute(Namespaces.XML, "lang", lang));
        }
        return attributes;
    }

    private static void add(List<Attribute> attributes, String name, @Nullable String value) {
        if (value != null) {
            attributes.add(new Attribute(name, value));
        }
    }
}

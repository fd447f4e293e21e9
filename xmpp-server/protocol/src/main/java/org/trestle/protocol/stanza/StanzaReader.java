package org.trestle.protocol.stanza;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.ContentNamespace;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.XmlWriter;

/** Converts the first-level elements of one stream to stanzas. It inspects only the start tag (RFC 6120 8.1, 8.2). */
public final class StanzaReader {
    public static final StanzaError BAD_TO =
            StanzaError.of(StanzaError.Condition.JID_MALFORMED, "the attribute 'to' is not a valid JID");
    private static final StanzaError BAD_FROM =
            StanzaError.of(StanzaError.Condition.JID_MALFORMED, "the attribute 'from' is not a valid JID");
    private static final StanzaError BAD_TYPE =
            StanzaError.of(StanzaError.Condition.BAD_REQUEST, "the attribute 'type' is missing or unknown");
    private static final StanzaError NO_ID =
            StanzaError.of(StanzaError.Condition.BAD_REQUEST, "an iq needs the attribute 'id'");
    private static final StanzaError NO_CHILD =
            StanzaError.of(StanzaError.Condition.BAD_REQUEST, "an iq of type get or set needs a child element");

    /**
     * The maximum length of a language tag. A longer value in a stream header is ignored, since it would be kept and
     * added to every stanza.
     */
    private static final int MAX_STREAM_LANG_CHARS = 64;

    private static final int MAX_REPEATED_ADDRESS_CHARS = 3 * Jid.MAX_PART_BYTES + 2;

    private final boolean ofComponent;
    private final String namespace;
    private final @Nullable String lang;

    private StanzaReader(String namespace, boolean ofComponent, @Nullable String lang) {
        this.namespace = namespace;
        this.ofComponent = ofComponent;
        this.lang = lang == null || lang.length() > MAX_STREAM_LANG_CHARS ? null : lang;
    }

    /**
     * Creates a reader for a client stream.
     *
     * @param lang the language in the stream header, which is the default for its stanzas (RFC 6120 8.1.5)
     */
    public static StanzaReader ofClient(@Nullable String lang) {
        return new StanzaReader(Namespaces.CLIENT, false, lang);
    }

    /** Creates a reader for a server-to-server stream. */
    public static StanzaReader ofServer() {
        return new StanzaReader(Namespaces.SERVER, false, null);
    }

    /**
     * Creates a reader for a component stream. It also accepts the client namespace, which many components use. An
     * invalid {@code from} causes only a stanza error and leaves the stream open, because a component can only send
     * from addresses in its own domain.
     */
    public static StanzaReader ofComponent(@Nullable String lang) {
        return new StanzaReader(Namespaces.CLIENT, true, lang);
    }

    public StanzaParseResult read(Token.Child child) {
        StartTag tag = child.tag();
        if (!tag.namespace().equals(namespace)
                && !(ofComponent && tag.namespace().equals(Namespaces.COMPONENT))) {
            return new StanzaParseResult.Unknown();
        }
        String fromText = tag.attribute("from");
        Jid from = fromText == null ? null : parseAddress(fromText);
        boolean badFrom = fromText != null && from == null;
        if (badFrom && !ofComponent) {
            return new StanzaParseResult.BadSender();
        }
        String toText = tag.attribute("to");
        Jid to = toText == null ? null : parseAddress(toText);
        StanzaError error = badFrom ? BAD_FROM : toText != null && to == null ? BAD_TO : null;
        Draft draft = new Draft(
                to == null ? malformed(toText) : to,
                from,
                tag.attribute("id"),
                tag.attribute("type"),
                lang(tag),
                child);
        return switch (tag.name()) {
            case "message" -> message(draft, error);
            case "presence" -> presence(draft, error);
            case "iq" -> iq(draft, error);
            default -> new StanzaParseResult.Unknown();
        };
    }

    private @Nullable Jid parseAddress(String text) {
        return ofComponent || namespace.equals(Namespaces.SERVER) ? Jid.parse(text) : Jid.parseWithEncodedTenant(text);
    }

    /**
     * Returns the sender of the error for an invalid recipient. Libraries ignore a reply from any other address than the one
     * that they have written to. Another server would close its stream, because that address has not been authenticated.
     */
    private @Nullable Jid malformed(@Nullable String to) {
        return to == null
                        || to.isEmpty()
                        || to.length() > MAX_REPEATED_ADDRESS_CHARS
                        || namespace.equals(Namespaces.SERVER)
                ? null
                : DomainJid.malformed(to);
    }

    private record Draft(
            @Nullable Jid to,
            @Nullable Jid from,
            @Nullable String id,
            @Nullable String type,
            @Nullable String lang,
            Token.Child child) {}

    private StanzaParseResult message(Draft draft, @Nullable StanzaError error) {
        Message.Type type = Message.Type.of(draft.type);
        return checked(new Message(type, draft.to, draft.from, draft.id, draft.lang, payload(draft.child)), error);
    }

    private StanzaParseResult presence(Draft draft, @Nullable StanzaError error) {
        Presence.Type type = Presence.Type.of(draft.type);
        Presence.Type known = type == null ? Presence.Type.AVAILABLE : type;
        StanzaError found = type == null ? BAD_TYPE : error;
        return checked(new Presence(known, draft.to, draft.from, draft.id, draft.lang, payload(draft.child)), found);
    }

    private StanzaParseResult iq(Draft draft, @Nullable StanzaError error) {
        Iq.Type type = Iq.Type.of(draft.type);
        Iq.Type known = type == null ? Iq.Type.GET : type;
        String id = draft.id == null ? "" : draft.id;
        Iq iq = new Iq(known, draft.to, draft.from, id, draft.lang, payload(draft.child));
        StanzaError found = error;
        if (type == null) {
            found = BAD_TYPE;
        } else if (id.isEmpty()) {
            found = NO_ID;
        } else if (found == null && iq.isRequest() && iq.content().isEmpty()) {
            found = NO_CHILD;
        }
        return checked(iq, found);
    }

    private static StanzaParseResult checked(Stanza stanza, @Nullable StanzaError error) {
        return error == null ? new StanzaParseResult.Valid(stanza) : new StanzaParseResult.Refused(error.error(stanza));
    }

    private @Nullable String lang(StartTag tag) {
        String own = tag.lang();
        return own == null ? lang : own;
    }

    /**
     * Returns the stanza's content, normally as its original bytes. The stanzas of all streams pass this method, which translates their
     * {@link ContentNamespace}. If the stanza element uses a prefix and the default
     * namespace differs from its own (RFC 6120 4.8.4), the content is serialized again. The original bytes would have a
     * different meaning on another stream.
     */
    private static Payload payload(Token.Child child) {
        String content = child.tag().namespace();
        if (child.tag().defaultNamespace().equals(content)) {
            return child.declaresContentNamespace() ? Payload.translated(child.content()) : Payload.of(child.content());
        }
        List<Element> elements = child.element().children();
        return Payload.translated(XmlWriter.bytes(elements, content));
    }
}

package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.xmpp.stream.StreamError.Condition;

/**
 * A parsed client stream header (RFC 6120 4.7).
 *
 * @param domain the canonical domain in {@code to}, or null if there is none
 * @param from the client's address in canonical form, or null
 * @param lang the language of the stream, or null
 * @param error the reason why the header is invalid, or null
 */
public record ClientHeader(
        @Nullable String domain,
        @Nullable String from,
        @Nullable String lang,
        @Nullable StreamError error) {

    public static ClientHeader read(StartTag tag) {
        String to = tag.attribute("to");
        String domain = domain(to);
        String fromText = tag.attribute("from");
        Jid from = fromText == null ? null : Jid.parse(fromText);
        StreamError error = nameError(tag, Namespaces.CLIENT);
        if (error == null && !isVersion1(tag.attribute("version"))) {
            error = StreamError.of(Condition.UNSUPPORTED_VERSION, "only XMPP version 1.0 is supported");
        }
        if (error == null && domain == null) {
            error = StreamError.of(
                    Condition.IMPROPER_ADDRESSING, "the stream header needs a domain in the attribute 'to'");
        }
        return new ClientHeader(domain, from == null ? null : from.toString(), tag.lang(), error);
    }

    /** Returns the canonical domain, or null if the text is not a domain. */
    public static @Nullable String domain(@Nullable String text) {
        return text != null && Jid.parse(text) instanceof DomainJid jid && jid.resource() == null ? jid.domain() : null;
    }

    /**
     * Checks the element name and the namespaces of a header against the expected content namespace. Returns null if
     * they are valid.
     */
    public static @Nullable StreamError nameError(StartTag tag, String content) {
        if (!tag.namespace().equals(Namespaces.STREAM)) {
            return StreamError.of(
                    Condition.INVALID_NAMESPACE,
                    "a stream must begin with 'stream' in " + Namespaces.STREAM + ", not with '" + tag.name() + "' in '"
                            + tag.namespace() + "'");
        }
        if (!tag.name().equals("stream")) {
            return StreamError.of(Condition.BAD_FORMAT, "a stream must begin with the element 'stream'");
        }
        if (!tag.defaultNamespace().equals(content)) {
            return StreamError.of(
                    Condition.INVALID_NAMESPACE, "the default namespace of a stream on this port is " + content);
        }
        return null;
    }

    /**
     * Returns whether the header's version is 1.0 or higher. The server answers a higher version with 1.0. A missing
     * version stands for a client that predates XMPP 1.0 (RFC 6120 4.7.5).
     */
    private static boolean isVersion1(@Nullable String version) {
        if (version == null) {
            return false;
        }
        int dot = version.indexOf('.');
        return dot > 0
                && dot < 4
                && version.chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'))
                && Integer.parseInt(version.substring(0, dot)) >= 1;
    }
}

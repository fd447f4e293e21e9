package org.trestle.feature.hostmeta;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The documents {@code /.well-known/host-meta} and {@code /.well-known/host-meta.json} of a domain (XEP-0156, RFC
 * 6415). Both are served only over HTTPS, to every origin ({@code Access-Control-Allow-Origin: *}), with the media
 * types defined here.
 *
 * @param links each has the scheme {@code https:} or {@code wss:}
 */
public record HostMeta(List<Link> links) {
    public static final String XRD_PATH = "/.well-known/host-meta";
    public static final String XRD_TYPE = "application/xrd+xml; charset=utf-8";
    public static final String JRD_PATH = "/.well-known/host-meta.json";
    public static final String JRD_TYPE = "application/json; charset=utf-8";

    private static final String XRD = "http://docs.oasis-open.org/ns/xri/xrd-1.0";

    /** The transports that a client can use. */
    public enum Relation {
        WEBSOCKET("urn:xmpp:alt-connections:websocket", "wss"),
        BOSH("urn:xmpp:alt-connections:xbosh", "https");

        private final String word;
        private final String scheme;

        Relation(String word, String scheme) {
            this.word = word;
            this.scheme = scheme;
        }
    }

    /**
     * An endpoint to which clients can connect. Its URI must be absolute and use the secure scheme of its transport
     * ({@code https} or {@code wss}).
     */
    public record Link(Relation relation, URI address) {
        public Link {
            String scheme = address.getScheme();
            if (scheme == null
                    || !scheme.toLowerCase(Locale.ROOT).equals(relation.scheme)
                    || address.getRawAuthority() == null) {
                throw new IllegalArgumentException(
                        "an address of " + relation + " begins with " + relation.scheme + "://, not " + address);
            }
        }
    }

    public HostMeta {
        links = List.copyOf(links);
    }

    /** Returns the XML document. */
    public String xrd() {
        Element.Builder document = Element.of("XRD", XRD);
        for (Link link : links) {
            document.child(Element.of("Link", XRD)
                    .attribute("rel", link.relation.word)
                    .attribute("href", link.address.toASCIIString())
                    .build());
        }
        return "<?xml version='1.0' encoding='utf-8'?>" + XmlWriter.text(document.build(), "");
    }

    /** Returns the JSON document. An ASCII URI contains no character that JSON must escape. */
    public String jrd() {
        List<String> entries = new ArrayList<>();
        for (Link link : links) {
            entries.add("{\"rel\":\"" + link.relation.word + "\",\"href\":\"" + link.address.toASCIIString() + "\"}");
        }
        return "{\"links\":[" + String.join(",", entries) + "]}";
    }
}

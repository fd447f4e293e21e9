package org.trestle.protocol.xml;

/**
 * The limits for one first-level element or stream header. Exceeding one causes the stream error
 * {@code policy-violation} (RFC 6120 4.9.3.14) with a text that names the limit.
 *
 * @param maxBytes the maximum size of a first-level element or of the header
 * @param maxDepth the maximum nesting depth, including the first-level element
 * @param maxAttributes the maximum number of attributes in one tag, including namespace declarations
 * @param maxNameBytes the maximum size of a qualified name or a namespace
 * @param maxNamespaces the maximum number of namespace declarations in scope
 * @param maxNames the maximum number of distinct element and attribute names in one first-level element
 */
public record XmlLimits(
        int maxBytes, int maxDepth, int maxAttributes, int maxNameBytes, int maxNamespaces, int maxNames) {

    /** The limits for unauthenticated peers. */
    public static final XmlLimits BEFORE_AUTHENTICATION = new XmlLimits(16 * 1024, 16, 64, 256, 64, 128);

    /** The limits for authenticated peers. */
    public static final XmlLimits AFTER_AUTHENTICATION = new XmlLimits(256 * 1024, 100, 64, 256, 128, 1024);

    /**
     * The limits for XML that a server has accepted earlier. They allow what a node can be configured to accept and can store,
     * and what the server adds to a stanza.
     */
    static final XmlLimits STORED = new XmlLimits(512 * 1024, 1_008, 1_008, 256, 1_008, 100_032);

    public XmlLimits {
        if (maxBytes < 1024
                || maxDepth < 2
                || maxAttributes < 8
                || maxNameBytes < 32
                || maxNamespaces < 8
                || maxNames < 16) {
            throw new IllegalArgumentException("limits too small for any XMPP stream: bytes " + maxBytes + ", depth "
                    + maxDepth + ", attributes " + maxAttributes + ", name bytes " + maxNameBytes + ", namespaces "
                    + maxNamespaces + ", names " + maxNames);
        }
    }

    /** Returns a copy with a different maximum element size. */
    public XmlLimits withMaxBytes(int bytes) {
        return new XmlLimits(bytes, maxDepth, maxAttributes, maxNameBytes, maxNamespaces, maxNames);
    }
}

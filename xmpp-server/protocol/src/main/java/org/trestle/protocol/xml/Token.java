package org.trestle.protocol.xml;

/** A token that {@link Tokenizer} produces. Whitespace between first-level elements produces no token. */
public sealed interface Token {

    /** The start tag of the stream (RFC 6120 4.7). */
    record Header(StartTag tag) implements Token {}

    /**
     * A complete, well-formed first-level element.
     *
     * @param content the original bytes between its tags, with inherited prefixes redeclared. They are valid inside any
     *     element whose default namespace is the tag's {@code defaultNamespace}. The array must not be modified.
     * @param declaresContentNamespace whether the content declares a {@link ContentNamespace}, at any depth
     */
    record Child(StartTag tag, byte[] content, boolean declaresContentNamespace) implements Token {

        /** Parses the element into a tree. */
        public Element element() {
            return ElementReader.element(tag, content);
        }
    }

    /** The end tag of the stream. */
    record Close() implements Token {}

    /**
     * The peer has violated a rule. No further tokens follow.
     *
     * @param text a description for the peer and the operator, which includes no input other than names
     */
    record Violation(Rule rule, String text) implements Token {}

    /** The rules, named after the stream errors that report their violation (RFC 6120 4.9.3). */
    enum Rule {
        BAD_FORMAT,
        BAD_NAMESPACE_PREFIX,
        NOT_WELL_FORMED,
        POLICY_VIOLATION,
        RESTRICTED_XML,
        UNSUPPORTED_ENCODING
    }
}

package org.trestle.protocol.xml;

/** Propagates a violation from the scanners to the tokenizer, which returns it as a token. It has no stack trace. */
final class XmlViolationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Token.Violation violation;

    XmlViolationException(Token.Rule rule, String text) {
        super(text, null, false, false);
        this.violation = new Token.Violation(rule, text);
    }

    static XmlViolationException notWellFormed(String text) {
        return new XmlViolationException(Token.Rule.NOT_WELL_FORMED, text);
    }

    static XmlViolationException limit(String text) {
        return new XmlViolationException(Token.Rule.POLICY_VIOLATION, text);
    }

    Token.Violation violation() {
        return violation;
    }
}

package org.trestle.xmpp.xml;

/**
 * A text node.
 *
 * @param value the text with its references resolved
 */
public record Text(String value) implements ElementContent {}

package org.trestle.protocol.xml;

/**
 * A text node.
 *
 * @param value the text with its references resolved
 */
public record Text(String value) implements ElementContent {}

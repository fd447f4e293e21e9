package org.trestle.base.io;

import java.util.Map;

/**
 * All limits that the JDK's XML parser applies to a document. Their defaults change with the release of Java and with its
 * vendor, so every use of that parser sets them. Every such use also refuses DTDs, so only the predefined entities exist.
 */
public final class XmlParserLimits {
    /** The highest value of {@code trestle.limits.depth}, and the levels with which an export surrounds a stanza. */
    public static final int MAX_DEPTH = 1_000 + 24;

    /** The highest values of {@code trestle.limits.attributes} and {@code namespaces}, and what the server adds to a stanza. */
    private static final int MAX_ATTRIBUTES = 2_000 + 24;

    private static final String UNLIMITED = "0";

    /** The values of the parser's properties. The caller must limit the size of its input. */
    public static final Map<String, String> PROPERTIES = Map.of(
            // The caller can enforce MAX_DEPTH with a message of its own.
            "jdk.xml.maxElementDepth",
            Integer.toString(MAX_DEPTH + 1),
            "jdk.xml.elementAttributeLimit",
            Integer.toString(MAX_ATTRIBUTES),
            // The XMPP parser checks the names and namespaces of each record, so a long one does not end an import.
            "jdk.xml.maxXMLNameLimit",
            UNLIMITED,
            // These two also count predefined entities such as &amp;, of which a large archive has millions.
            "jdk.xml.totalEntitySizeLimit",
            UNLIMITED,
            "jdk.xml.maxGeneralEntitySizeLimit",
            UNLIMITED,
            // The rest concern DTDs and schemas, and have the values of Java 25.
            "jdk.xml.entityExpansionLimit",
            "2500",
            "jdk.xml.entityReplacementLimit",
            "100000",
            "jdk.xml.maxParameterEntitySizeLimit",
            "15000",
            "jdk.xml.maxOccurLimit",
            "5000");

    private XmlParserLimits() {}

    /** Sets the limits for a library that creates its parser itself. A value in the options of the JVM takes precedence. */
    public static void setForLibraries() {
        PROPERTIES.forEach(System.getProperties()::putIfAbsent);
    }
}

package org.trestle.migration.xep0227;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.xml.stream.Location;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.XmlParserLimits;
import org.trestle.base.text.TextDecoder;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.RecordLimitedInput;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.Text;

/** Walks through an XML file of any size, and builds a tree only of the elements that the caller asks for. */
final class XmlFile implements Closeable {
    private static final int MAX_DEPTH = XmlParserLimits.MAX_DEPTH;
    private static final int MAX_ELEMENT_CHARS = 4 << 20;

    /** The fixed cost, in characters, that each element, attribute and text adds to the size of a record, which is limited. */
    private static final int ELEMENT_OVERHEAD_CHARS = 32;

    private static final String TOO_LARGE = "one record is larger than 4 MiB";

    private static final int NAME_OVERHEAD_BYTES = 128;

    private final String name;
    private final RecordLimitedInput in;
    private final Set<String> names = new HashSet<>();
    private final XMLStreamReader reader;
    private final long maxNameBytes;
    private int depth;
    private long elementChars;
    private long nameBytes;

    /** @param maxNameBytes the heap for names and namespaces, which the parser remembers until the end of the file */
    XmlFile(String name, TextDecoder.Input file, long maxNameBytes) throws IOException {
        this.maxNameBytes = maxNameBytes;
        this.name = name;
        this.in = new RecordLimitedInput(file.bytes(), MAX_ELEMENT_CHARS);
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        XmlParserLimits.PROPERTIES.forEach(factory::setProperty);
        try {
            // Programs that convert a file leave its declaration unchanged, so a byte order mark overrides it.
            this.reader = file.isMarked()
                    ? factory.createXMLStreamReader(
                            new InputStreamReader(in, file.encoding().newDecoder()))
                    : factory.createXMLStreamReader(in);
        } catch (XMLStreamException invalid) {
            throw damaged(invalid);
        }
    }

    /** Returns the depth of the current element, to pass to {@link #nextChild}. It is 0 before the root element. */
    int depth() {
        return depth;
    }

    /** Moves to the next child of the element at this depth, skipping the rest of the previous child. Returns false after the last. */
    boolean nextChild(int parentDepth) throws IOException {
        while (true) {
            int event = next();
            if (event == XMLStreamConstants.START_ELEMENT && depth == parentDepth + 1) {
                return true;
            }
            if (event == XMLStreamConstants.END_DOCUMENT || depth < parentDepth) {
                return false;
            }
        }
    }

    private int next() throws IOException {
        try {
            in.startRecord();
            int event = reader.next();
            countNames(event);
            if (event == XMLStreamConstants.START_ELEMENT && ++depth > MAX_DEPTH) {
                throw damaged("elements are nested more than " + MAX_DEPTH + " levels deep");
            }
            if (event == XMLStreamConstants.END_ELEMENT) {
                depth--;
            }
            return event;
        } catch (XMLStreamException invalid) {
            throw damaged(invalid);
        }
    }

    private void countNames(int event) throws DamagedInputException {
        if (event == XMLStreamConstants.PROCESSING_INSTRUCTION) {
            countName(reader.getPITarget());
        } else if (event == XMLStreamConstants.START_ELEMENT) {
            countName(reader.getPrefix(), reader.getLocalName());
            for (int i = 0; i < reader.getAttributeCount(); i++) {
                countName(reader.getAttributePrefix(i), reader.getAttributeLocalName(i));
            }
            for (int i = 0; i < reader.getNamespaceCount(); i++) {
                countName(reader.getNamespacePrefix(i));
                countName(reader.getNamespaceURI(i));
            }
        }
    }

    private void countName(@Nullable String prefix, String localName) throws DamagedInputException {
        countName(prefix == null || prefix.isEmpty() ? localName : prefix + ":" + localName);
    }

    private void countName(@Nullable String xmlName) throws DamagedInputException {
        if (xmlName != null && names.add(xmlName)) {
            nameBytes += NAME_OVERHEAD_BYTES + 4L * xmlName.length();
            if (nameBytes > maxNameBytes) {
                throw damaged("the file has too many different names of elements, attributes and namespaces; "
                        + "import it on a node with a larger heap");
            }
        }
    }

    /** Returns the current element with its name and attributes, but without its content. */
    Element tag() {
        return new Element(
                Objects.requireNonNullElse(reader.getNamespaceURI(), ""),
                reader.getLocalName(),
                attributes(),
                List.of());
    }

    private List<Attribute> attributes() {
        List<Attribute> attributes = new ArrayList<>();
        for (int i = 0; i < reader.getAttributeCount(); i++) {
            String namespace = Objects.requireNonNullElse(reader.getAttributeNamespace(i), "");
            attributes.add(new Attribute(namespace, reader.getAttributeLocalName(i), reader.getAttributeValue(i)));
            elementChars += ELEMENT_OVERHEAD_CHARS + reader.getAttributeValue(i).length();
        }
        return attributes;
    }

    /** Reads the current element completely. */
    Element element() throws IOException {
        elementChars = 0;
        return subtree();
    }

    /** Returns the size with which the last {@link #element} has counted against the limit of a record. */
    long elementChars() {
        return elementChars;
    }

    private Element subtree() throws IOException {
        Element tag = tag();
        elementChars += ELEMENT_OVERHEAD_CHARS;
        List<ElementContent> content = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        while (true) {
            int event = next();
            if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                // The parser reports each entity as a text of its own.
                elementChars += reader.getTextLength() + (text.isEmpty() ? ELEMENT_OVERHEAD_CHARS : 0);
                text.append(reader.getText());
            }
            if (elementChars > MAX_ELEMENT_CHARS) {
                throw damaged(TOO_LARGE);
            }
            if (event == XMLStreamConstants.START_ELEMENT || event == XMLStreamConstants.END_ELEMENT) {
                if (!text.isEmpty()) {
                    content.add(new Text(text.toString()));
                    text.setLength(0);
                }
                if (event == XMLStreamConstants.END_ELEMENT) {
                    return new Element(tag.namespace(), tag.name(), tag.attributes(), content);
                }
                content.add(subtree());
            }
        }
    }

    String name() {
        return name;
    }

    String position() {
        Location location = reader.getLocation();
        return name + ", line " + location.getLineNumber() + ", column " + location.getColumnNumber();
    }

    DamagedInputException damaged(String cause) {
        Location location = reader.getLocation();
        return new DamagedInputException(name, location.getLineNumber(), location.getColumnNumber(), cause);
    }

    private DamagedInputException damaged(XMLStreamException invalid) {
        if (invalid.getNestedException() instanceof DamagedInputException undecodable) {
            return undecodable;
        }
        Location location = invalid.getLocation();
        String cause = String.valueOf(invalid.getMessage())
                .replaceFirst("(?s)^ParseError.*?Message: ", "")
                .replaceFirst("\\.$", "");
        if (in.isExceeded()) {
            cause = TOO_LARGE;
        } else if (invalid.getNestedException() instanceof CharacterCodingException) {
            cause = "the file has bytes that are not UTF-8 after this position; " + TextDecoder.ADVICE;
        } else if (cause.contains("must start and end within the same entity")) {
            cause = "the file ends inside an element; it may be truncated";
        } else if (cause.contains("prolog")) {
            cause += "; if the file was converted, correct the encoding in its XML declaration";
        }
        return new DamagedInputException(
                name,
                location == null ? 1 : Math.max(1, location.getLineNumber()),
                location == null ? 1 : Math.max(1, location.getColumnNumber()),
                cause);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}

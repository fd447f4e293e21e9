package org.trestle.deploy.bridge;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.trestle.base.crypto.Digests;

/** Opens and authenticates the stream of a component (XEP-0114). */
final class ComponentHandshake {
    private ComponentHandshake() {}

    /** Blocks until the server has accepted the secret, and returns the parser for the stanzas that follow. */
    static XMLStreamReader perform(InputStream input, OutputStream output, String domain, String secret)
            throws IOException, XMLStreamException {
        String header = "<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                + " xmlns:stream='http://etherx.jabber.org/streams' to='" + domain + "'>";
        output.write(header.getBytes(StandardCharsets.UTF_8));
        XMLStreamReader in = reader(input);
        await(in, "stream");
        String handshake = "<handshake>" + Digests.sha1Hex(in.getAttributeValue(null, "id") + secret) + "</handshake>";
        output.write(handshake.getBytes(StandardCharsets.UTF_8));
        await(in, "handshake");
        return in;
    }

    private static XMLStreamReader reader(InputStream in) throws XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        return factory.createXMLStreamReader(in, "UTF-8");
    }

    private static void await(XMLStreamReader in, String name) throws XMLStreamException, IOException {
        while (in.next() != XMLStreamConstants.START_ELEMENT) {
            // Skip the XML declaration and white space.
        }
        if (in.getLocalName().equals("error")) {
            throw new IOException("the node refused the handshake: " + firstChild(in));
        }
        if (!in.getLocalName().equals(name)) {
            throw new IOException("expected <" + name + ">, got <" + in.getLocalName() + ">");
        }
    }

    /** Returns the name of the next element, such as the condition of a stream error. */
    static String firstChild(XMLStreamReader in) throws XMLStreamException {
        while (in.hasNext()) {
            if (in.next() == XMLStreamConstants.START_ELEMENT) {
                return in.getLocalName();
            }
        }
        return "no reason given";
    }
}

package org.trestle.bridge.mesh;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;

/** Checks that a Jingle request (XEP-0166, 0167, 0176, 0320) converts to well-formed SDP in the recipient's browser. */
final class JingleValidator {
    private static final String JINGLE = "urn:xmpp:jingle:1";
    private static final String RTP = "urn:xmpp:jingle:apps:rtp:1";
    private static final String ICE = "urn:xmpp:jingle:transports:ice-udp:1";
    private static final String DTLS = "urn:xmpp:jingle:apps:dtls:0";
    private static final int MAX_BYTES = 64 << 10;
    private static final int MAX_CONTENTS = 4;
    private static final Set<String> WITH_DESCRIPTION = Set.of("session-initiate", "session-accept");
    private static final Set<String> WITH_TRANSPORT = Set.of("transport-replace", "transport-accept");

    /** Values are copied into SDP tokens, so a space or a line break would add fields or lines. */
    private static final Pattern TOKEN = Pattern.compile("[\\x21-\\x7e]{0,512}");

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,10}");
    private static final Pattern FINGERPRINT = Pattern.compile("\\p{XDigit}{2}(:\\p{XDigit}{2}){15,63}");

    private JingleValidator() {}

    /** Returns what is wrong with a request, without repeating its content, or null if it is acceptable. */
    static @Nullable String objection(Iq request) {
        if (request.payload().length > MAX_BYTES) {
            return "it exceeds " + MAX_BYTES + " bytes";
        }
        List<Element> children = request.children();
        if (children.size() != 1 || !children.get(0).is("jingle", JINGLE)) {
            return "participants may exchange only Jingle requests";
        }
        Element jingle = children.get(0);
        String action = String.valueOf(jingle.attribute("action"));
        if (!hasOnlyTokens(jingle) || isMissing(jingle, "sid")) {
            return "the session ID is missing, or a value contains a space, a control character or non-ASCII text";
        }
        if (action.equals("session-terminate")) {
            return null;
        }
        if (!WITH_DESCRIPTION.contains(action)
                && !WITH_TRANSPORT.contains(action)
                && !action.equals("transport-info")) {
            return "the action is not supported";
        }
        List<Element> contents = jingle.children("content", JINGLE);
        if (contents.isEmpty() || contents.size() > MAX_CONTENTS) {
            return "it must have 1 to " + MAX_CONTENTS + " contents";
        }
        for (Element content : contents) {
            String objection = contentObjection(content, action);
            if (objection != null) {
                return objection;
            }
        }
        return null;
    }

    private static @Nullable String contentObjection(Element content, String action) {
        Element transport = content.child("transport", ICE);
        if (transport == null || isMissing(content, "name")) {
            return "a content needs a name and an ICE transport";
        }
        for (Element candidate : transport.children("candidate", ICE)) {
            if (isMissing(candidate, "ip") || !isNumber(candidate, "port", 65_535) || isMissing(candidate, "type")) {
                return "a candidate needs an address, a port and a type";
            }
        }
        if (action.equals("transport-info")) {
            return null;
        }
        Element fingerprint = transport.child("fingerprint", DTLS);
        if (isMissing(transport, "ufrag")
                || isMissing(transport, "pwd")
                || fingerprint == null
                || !FINGERPRINT.matcher(fingerprint.text().strip()).matches()) {
            return "a transport needs ICE credentials and a DTLS fingerprint";
        }
        if (!WITH_DESCRIPTION.contains(action)) {
            return null;
        }
        Element description = content.child("description", RTP);
        List<Element> codecs = description == null ? List.of() : description.children("payload-type", RTP);
        if (description == null
                || !Set.of("audio", "video").contains(String.valueOf(description.attribute("media")))
                || codecs.isEmpty()
                || !codecs.stream().allMatch(codec -> isNumber(codec, "id", 127) && !isMissing(codec, "name"))) {
            return "a content needs an audio or video description with valid payload types";
        }
        return null;
    }

    private static boolean hasOnlyTokens(Element element) {
        for (Attribute attribute : element.attributes()) {
            if (!TOKEN.matcher(attribute.value()).matches()) {
                return false;
            }
        }
        return element.children().stream().allMatch(JingleValidator::hasOnlyTokens);
    }

    private static boolean isMissing(Element element, String attribute) {
        String value = element.attribute(attribute);
        return value == null || value.isEmpty();
    }

    private static boolean isNumber(Element element, String attribute, long max) {
        String value = element.attribute(attribute);
        return value != null && NUMBER.matcher(value).matches() && Long.parseLong(value) <= max;
    }
}

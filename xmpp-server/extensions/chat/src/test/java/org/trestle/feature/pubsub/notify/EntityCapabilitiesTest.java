package org.trestle.feature.pubsub.notify;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.xml.Element;

final class EntityCapabilitiesTest {
    private static Element info(String content) {
        return Element.parse("<query xmlns='http://jabber.org/protocol/disco#info'>" + content + "</query>");
    }

    private static String field(String name, String... values) {
        return "<field var='" + name + "'><value>" + String.join("</value><value>", values) + "</value></field>";
    }

    @Test
    void verifiesTheComplexExampleOfTheSpecification() {
        String content = "<identity xml:lang='en' category='client' name='Psi 0.11' type='pc'/>"
                + "<identity xml:lang='el' category='client' name='Ψ 0.11' type='pc'/>"
                + "<feature var='http://jabber.org/protocol/disco#items'/><feature var='http://jabber.org/protocol/caps'/>"
                + "<feature var='http://jabber.org/protocol/disco#info'/><feature var='http://jabber.org/protocol/muc'/>"
                + "<x xmlns='jabber:x:data' type='result'>" + field("FORM_TYPE", "urn:xmpp:dataforms:softwareinfo")
                + field("os", "Mac") + field("ip_version", "ipv6", "ipv4") + field("os_version", "10.5.1")
                + field("software", "Psi") + field("software_version", "0.11") + "</x>";
        String key = "sha-1:q07IKJEyjvHSyhy//CH0CxmKi8w=";
        assertTrue(EntityCapabilities.verifies(key, info(content)));
        assertFalse(EntityCapabilities.verifies(key, info(content + "<feature var='n+notify'/>")));
        assertFalse(EntityCapabilities.verifies(key.replace("sha-1", ""), info(content)));
    }

    @Test
    void rejectsOtherResultsWithTheSameVerificationString() throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-1").digest("a<b+notify<".getBytes(StandardCharsets.UTF_8));
        String key = "sha-1:" + Base64.getEncoder().encodeToString(hash);
        assertTrue(EntityCapabilities.verifies(key, info("<feature var='a'/><feature var='b+notify'/>")));
        assertFalse(EntityCapabilities.verifies(key, info("<feature var='a&lt;b+notify'/>")));
        assertFalse(EntityCapabilities.verifies(
                key,
                info("<feature var='a'/><x xmlns='jabber:x:data' type='result'>" + field("FORM_TYPE", "b+notify")
                        + "</x>")));
    }
}

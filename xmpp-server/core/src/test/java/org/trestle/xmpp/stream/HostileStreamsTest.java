package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.xmpp.stream.HostilePeer.Kind;

/**
 * Tests the limits against input that is designed to consume memory, processor time or connections. The retained memory
 * is measured after each chunk.
 */
final class HostileStreamsTest {
    private static final XmlLimits UNAUTHENTICATED = XmlLimits.BEFORE_AUTHENTICATION;
    private static final XmlLimits AUTHENTICATED = XmlLimits.AFTER_AUTHENTICATION;
    private static final String RESTRICTED = "restricted-xml";
    private static final String POLICY = "policy-violation";

    /** The allowance for the tables of names, positions and prefixes, and for the latest read. */
    private static final int TABLES = 32 * 1024;

    private HostilePeer peer = new HostilePeer(Kind.STRANGER);

    @AfterEach
    void leavesNothing() {
        peer.leave();
    }

    private void begin(Kind kind) {
        peer.leave();
        peer = new HostilePeer(kind);
    }

    @Test
    void slowLorisBeforeAuthentication() {
        long limit = StreamLimits.DEFAULT.authentication().toSeconds();
        peer.send("<stream:stream xmlns='");
        for (int second = 1; second < limit; second++) {
            peer.send("x");
            peer.pass(1);
            assertTrue(peer.isOpen(), "after " + second + " seconds");
        }
        peer.pass(1);
        assertEnds("connection-timeout", 4096);
    }

    @Test
    void slowLorisThatIgnoresTheClose() {
        peer.send("</never>");
        for (long second = 1; second < StreamLimits.DEFAULT.closing().toSeconds(); second++) {
            peer.send("<");
            peer.pass(1);
            assertTrue(peer.isOpen());
        }
        peer.pass(1);
        assertFalse(peer.isOpen());
        assertTrue(peer.retainedBytes() <= 4096, "kept: " + peer.retainedBytes());
    }

    @Test
    void slowLorisInsideOneStanza() {
        begin(Kind.CLIENT);
        peer.send("<message><body>");
        for (int i = 0; peer.received().isEmpty(); i++) {
            assertTrue(i < AUTHENTICATED.maxBytes(), "the stream was not closed");
            peer.send("xxxxxxxxxxxxxxxx");
        }
        assertPolicy(AUTHENTICATED, "bytes in one first-level element");
    }

    @Test
    void oversizeHeader() {
        peer.send("<stream:stream to='" + "x".repeat(UNAUTHENTICATED.maxBytes()));
        assertPolicy(UNAUTHENTICATED, "bytes in one stream header");
    }

    @Test
    void oversizeStanzaBeforeAuthentication() {
        begin(Kind.OPENED);
        peer.send("<auth>" + "x".repeat(UNAUTHENTICATED.maxBytes()));
        assertPolicy(UNAUTHENTICATED, "bytes in one first-level element");
    }

    @Test
    void oversizeStanza() {
        begin(Kind.CLIENT);
        peer.send("<message><body>" + "x".repeat(AUTHENTICATED.maxBytes()));
        assertPolicy(AUTHENTICATED, "bytes in one first-level element");
    }

    @Test
    void oversizeHandshakeOfAComponent() {
        begin(Kind.COMPONENT);
        peer.send("<handshake>" + "a".repeat(UNAUTHENTICATED.maxBytes()));
        assertPolicy(UNAUTHENTICATED, "bytes in one first-level element");
    }

    @Test
    void oversizeAttribute() {
        begin(Kind.CLIENT);
        peer.send("<message id='" + "x".repeat(AUTHENTICATED.maxBytes()));
        assertPolicy(AUTHENTICATED, "bytes in one first-level element");
    }

    @Test
    void endlessWhiteSpaceIsNotBuffered() {
        begin(Kind.CLIENT);
        peer.send(" ".repeat(4 * AUTHENTICATED.maxBytes()));
        assertTrue(peer.isOpen());
        assertTrue(peer.peakBytes() <= TABLES, "kept: " + peer.peakBytes());
    }

    @Test
    void bytesAfterTheEndAreDiscarded() {
        begin(Kind.CLIENT);
        peer.send("<a></b>" + "<x>".repeat(AUTHENTICATED.maxBytes()));
        assertEnds("not-well-formed", TABLES);
    }

    @Test
    void deepStanza() {
        begin(Kind.CLIENT);
        peer.send("<message>" + "<a>".repeat(100_000));
        assertPolicy(AUTHENTICATED, "elements are nested more than");
    }

    @Test
    void deepBeforeAuthentication() {
        begin(Kind.OPENED);
        peer.send("<auth>" + "<a>".repeat(100_000));
        assertPolicy(UNAUTHENTICATED, "elements are nested more than");
    }

    @Test
    void wideStanzaIsAcceptedAndReleased() {
        begin(Kind.CLIENT);
        peer.send("<message to='example.com'>" + "<a/>".repeat(60_000) + "</message>");
        assertTrue(peer.isOpen());
        // The position of each child is retained until the stanza is complete.
        assertTrue(peer.peakBytes() <= 4 * AUTHENTICATED.maxBytes() + TABLES, "kept: " + peer.peakBytes());
        assertTrue(peer.retainedBytes() <= TABLES, "still kept: " + peer.retainedBytes());
    }

    @Test
    void wideTag() {
        begin(Kind.CLIENT);
        peer.send("<message" + many(1000, i -> " a" + i + "=''") + "/>");
        assertPolicy(AUTHENTICATED, "attributes in one tag");
    }

    @Test
    void billionLaughs() {
        String entities = many(10, i -> "<!ENTITY l" + (i + 1) + " '" + ("&l" + i + ";").repeat(10) + "'>");
        peer.send("<?xml version='1.0'?><!DOCTYPE l [<!ENTITY l0 'ha'>" + entities + "]><stream:stream>&l10;");
        assertEnds(RESTRICTED, TABLES);
    }

    @Test
    void billionLaughsInsideTheStream() {
        begin(Kind.CLIENT);
        peer.send("<!DOCTYPE l [<!ENTITY l0 'ha'><!ENTITY l1 '&l0;&l0;'>]><message><body>&l1;</body></message>");
        assertEnds(RESTRICTED, TABLES);
    }

    @Test
    void entityInAStanza() {
        begin(Kind.CLIENT);
        peer.send("<message to='example.com'><body>" + "&lol9;".repeat(1000));
        assertEnds(RESTRICTED, TABLES);
    }

    @Test
    void entityFromAFile() {
        peer.send("<!DOCTYPE l [<!ENTITY l SYSTEM 'file:///etc/passwd'>]><stream:stream>&l;");
        assertEnds(RESTRICTED, TABLES);
    }

    @Test
    void nameFlood() {
        begin(Kind.CLIENT);
        peer.send("<message>" + many(5000, i -> "<n" + i + "/>"));
        assertPolicy(AUTHENTICATED, "distinct names in one element");
    }

    @Test
    void nameFloodBeforeAuthentication() {
        begin(Kind.OPENED);
        peer.send("<auth>" + many(2000, i -> "<n" + i + "/>"));
        assertPolicy(UNAUTHENTICATED, "distinct names in one element");
    }

    /** The names have the same Java string hash: each of twelve bits selects one of two colliding letter pairs. */
    @Test
    void nameFloodOfEqualHashes() {
        begin(Kind.CLIENT);
        peer.send("<message>"
                + many(
                        4096,
                        i -> "<"
                                + IntStream.range(0, 12)
                                        .mapToObj(bit -> (i >> bit & 1) == 0 ? "Aa" : "BB")
                                        .collect(Collectors.joining())
                                + "/>"));
        assertPolicy(AUTHENTICATED, "distinct names in one element");
    }

    @Test
    void nameOfManyBytes() {
        begin(Kind.CLIENT);
        peer.send("<message><" + "n".repeat(100_000));
        peer.send("/>");
        assertPolicy(AUTHENTICATED, "a name of more than");
    }

    @Test
    void namespaceFlood() {
        begin(Kind.CLIENT);
        peer.send("<message>" + many(10, i -> "<a" + many(20, k -> " xmlns:p" + (20 * i + k) + "='u'") + ">"));
        assertPolicy(AUTHENTICATED, "namespace declarations in scope");
    }

    /** Many elements use the prefix of one long namespace. */
    @Test
    void namespaceBomb() {
        begin(Kind.CLIENT);
        peer.send("<message xmlns:p='" + "u".repeat(100_000) + "'>" + "<p:a/>".repeat(20_000) + "</message>");
        assertPolicy(AUTHENTICATED, "a namespace of more than");
    }

    @Test
    void namespaceBombOfManySmallOnes() {
        begin(Kind.CLIENT);
        int max = AUTHENTICATED.maxAttributes();
        peer.send("<message" + many(max, i -> " xmlns:p" + i + "='" + "u".repeat(200) + "'") + ">"
                + many(max, i -> "<p" + i + ":a/>") + "<a/>".repeat(50_000) + "</message>");
        assertPolicy(AUTHENTICATED, "after its inherited prefixes are redeclared");
    }

    private static String many(int count, IntFunction<String> each) {
        return IntStream.range(0, count).mapToObj(each).collect(Collectors.joining());
    }

    private void assertPolicy(XmlLimits limits, String expectedText) {
        String response = peer.received();
        assertEnds(POLICY, 3 * limits.maxBytes() + TABLES);
        assertTrue(response.contains(expectedText), response);
    }

    /** Asserts that the stream ended with this error, retains nothing now, and never exceeded the given memory. */
    private void assertEnds(String condition, int max) {
        String response = peer.received();
        assertTrue(response.contains("<stream:error><" + condition + " "), "said: " + response);
        assertTrue(response.endsWith("</stream:stream>"), response);
        assertTrue(peer.peakBytes() <= max, "kept: " + peer.peakBytes() + " instead of " + max);
        peer.pass(StreamLimits.DEFAULT.closing().toSeconds());
        assertFalse(peer.isOpen());
        assertEquals(0, peer.internalErrors());
    }
}

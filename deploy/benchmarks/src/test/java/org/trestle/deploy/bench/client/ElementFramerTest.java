package org.trestle.deploy.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ElementFramerTest {
    private static final List<String> ELEMENTS = List.of(
            "<stream:stream xmlns='jabber:client' id=\"a>b\">",
            "<stream:features><bind xmlns='urn:x'/></stream:features>",
            "<stream:stream id='restarted'>",
            "<r xmlns='urn:xmpp:sm:3'/>",
            "<message to='a/>' id=\"it's\"><body>" + "it's > \"1\" ".repeat(60) + "</body><x><x/></x></message>",
            "</stream:stream>");

    @Test
    void findsTheSameElementsHoweverTheInputIsSplit() {
        byte[] stream = ("<?xml version='1.0'?>" + String.join(" \n", ELEMENTS)).getBytes(StandardCharsets.US_ASCII);
        for (int seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            ElementFramer framer = new ElementFramer();
            List<String> found = new ArrayList<>();
            for (int at = 0; at < stream.length; ) {
                int length = Math.min(stream.length - at, 1 + random.nextInt(1 + 5 * seed));
                framer.feed(Unpooled.wrappedBuffer(stream, at, length), found::add);
                at += length;
            }
            assertEquals(ELEMENTS, found, "seed " + seed);
        }
    }
}

package org.trestle.protocol.xml;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("selection")
final class XmlOutputBufferTest {
    /** The lengths make each part end before, at and after the end of the internal array. */
    @Test
    void partsOfAnyLengthAreSerializedLikeATree() {
        for (String last : List.of("", "'<&\n", "é", "😀")) {
            for (int length = 0; length < 4200; length++) {
                String value = "v".repeat(length) + last;
                ByteBuf out = Unpooled.buffer();
                XmlOutputBuffer xml = XmlOutputBuffer.begin();
                xml.raw(out, "<e a=".getBytes(StandardCharsets.UTF_8));
                xml.quoted(out, value);
                xml.raw(out, " b=".getBytes(StandardCharsets.UTF_8));
                xml.quoted(out, "");
                xml.raw(out, "/>".getBytes(StandardCharsets.UTF_8));
                xml.flush(out);
                Element same = Element.of("e", "")
                        .attribute("a", value)
                        .attribute("b", "")
                        .build();
                assertEquals(XmlWriter.text(same, ""), out.toString(StandardCharsets.UTF_8));
            }
        }
    }
}

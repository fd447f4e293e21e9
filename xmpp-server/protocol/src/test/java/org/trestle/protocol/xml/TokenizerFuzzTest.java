package org.trestle.protocol.xml;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Fuzzes the tokenizer. Runs the corpus, or generates new inputs with {@code JAZZER_FUZZ=1}. */
@Tag("slow")
@Tag("selection")
final class TokenizerFuzzTest {
    private static final XmlLimits LOW = new XmlLimits(1024, 3, 8, 40, 8, 16);

    @FuzzTest(maxDuration = "60s")
    void anyBytesAreCutOrRefused(byte[] input) {
        for (XmlLimits limits : List.of(LOW, XmlLimits.BEFORE_AUTHENTICATION)) {
            assertEquals(
                    TokenizerTest.described(List.of(input), limits),
                    TokenizerTest.described(TokenizerTest.bytewise(input), limits));
        }
        for (Token token : TokenizerTest.tokens(List.of(input), XmlLimits.BEFORE_AUTHENTICATION)) {
            if (token instanceof Token.Child child) {
                // Serializing and parsing a tree yields the same tree.
                assertEquals(child.element(), Element.parse(child.element().toString()));
            }
        }
    }
}

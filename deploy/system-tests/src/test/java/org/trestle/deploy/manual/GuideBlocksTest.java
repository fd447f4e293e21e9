package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.Shell;

/** Checks the form of the blocks that {@link GuideIT} runs. */
final class GuideBlocksTest {
    @Test
    void everyChapterBeginsWithABlockThatNamesItsMachines() throws IOException {
        assertEquals(11, GuideBlock.chapters().size(), "the index lists chapters 4 to 14");
        for (Path page : GuideBlock.chapters()) {
            String markdown = Files.readString(page);
            List<GuideBlock> blocks = GuideBlock.parse("page", markdown);
            assertFalse(blocks.isEmpty(), () -> page + " has no block that names its machines");
            long firstFence =
                    markdown.lines().takeWhile(line -> !line.contains("```")).count() + 1;
            assertEquals("page:" + firstFence, blocks.get(0).source(), () -> page + " begins with another block");
        }
    }

    @Test
    void everyBlockIsValidForTheShell() throws Exception {
        for (GuideBlock block : GuideBlock.all()) {
            Shell.Result result = Shell.tryRun("sh", "-n", "-c", block.commands());
            assertEquals(new Shell.Result(0, ""), result, block.source());
        }
    }

    @Test
    void onlyLabeledBlocksAreTakenAndTheirIndentationIsRemoved() {
        String markdown = """
                ```sh
                # Behind a NAT, on xmpp1:
                false
                ```

                1. Write the file:

                   ```sh
                   # On each node:
                   cat <<END
                     text
                   END
                   ```
                """;
        assertEquals(
                List.of(new GuideBlock(
                        "page:8", GuideBlock.Place.EACH_NODE, "# On each node:\ncat <<END\n  text\nEND\n")),
                GuideBlock.parse("page", markdown));
    }

    @Test
    void theBlocksForFloatingAddressesAreAddedOrReplaceThePreviousOne() {
        List<GuideBlock> all = GuideBlock.parse("page", """
                ```sh
                # On xmpp1:
                ```
                ```sh
                # With floating addresses, on xmpp1 instead:
                ```
                ```sh
                # With floating addresses, on each node:
                ```
                """);
        assertEquals(all.subList(0, 1), GuideBlock.path(all, false));
        assertEquals(all.subList(1, 3), GuideBlock.path(all, true));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sh\n# On xmpp9:\ntrue",
                "sh\n# On xmpp1\ntrue",
                "sh\ntrue\n# On xmpp1:\ntrue",
                "sh\n# On xmpp1:\ntrue\n# On xmpp2:\ntrue",
                "console\n# On xmpp1:\ntrue"
            })
    void anUnknownOrMisplacedLabelIsRejected(String block) {
        Exception refusal =
                assertThrows(IllegalArgumentException.class, () -> GuideBlock.parse("page", "```" + block + "\n```\n"));
        assertTrue(refusal.getMessage().startsWith("page:1 "), refusal::getMessage);
    }
}

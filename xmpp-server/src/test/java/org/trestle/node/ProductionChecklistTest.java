package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the doctor's advice on a real node. */
@Tag("slow")
final class ProductionChecklistTest {
    private static final String ONLY_NODE = "this node is the only one";

    @TempDir
    Path place;

    @Test
    void theQuotedCommandsAreAcceptedAndEndTheAdvice() throws Exception {
        try (NodeUnderTest node = new NodeUnderTest(place, "xmpp1", new HashMap<>())) {
            node.start().awaitServing();
            String report = node.attempt("xmpp doctor").text();
            assertEquals(
                    List.of(
                            "no backups are scheduled",
                            "the store has no retention and no total limit",
                            "this node has no destination for alarms",
                            ONLY_NODE),
                    advice(node));

            String backups = Files.createDirectory(place.resolve("backups")).toString();
            Matcher command = Pattern.compile("\"(?:trestle )?((?:backup schedule set|xmpp store limits) [^\"]+)\"")
                    .matcher(report);
            while (command.find()) {
                node.run(command.group(1)
                        .replace("/var/backups/trestle", backups)
                        .replace("<days>", "365")
                        .replace("<size>", "50G"));
            }
            assertEquals(List.of("this node has no destination for alarms", ONLY_NODE), advice(node));
        }
    }

    /** Returns the first clause of each advice. */
    private static List<String> advice(NodeUnderTest node) throws IOException {
        Matcher line = Pattern.compile("(?m)^advice: ([^,\n]+)")
                .matcher(node.attempt("xmpp doctor").text());
        List<String> all = new ArrayList<>();
        while (line.find()) {
            all.add(line.group(1));
        }
        return all.stream().sorted().toList();
    }
}

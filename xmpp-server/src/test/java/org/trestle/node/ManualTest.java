package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.manual.Manual;

/** The manual pages and shell completion cover what the programs accept. */
final class ManualTest {
    private static String typed(String... words) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertEquals(0, Help.manual("trestle", List.of(words), out));
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void everyCommandAndOptionIsDocumented() throws IOException {
        List<String> pages = new ArrayList<>();
        for (String page : Manual.PAGES) {
            pages.add(typed("manual", page).replace("\\-", "-"));
        }
        String all = String.join("", pages);
        List<String> missing = Capabilities.commands().commands().stream()
                .map(verb -> verb.words())
                .filter(words -> !all.contains("\\fB" + words))
                .toList();
        assertEquals(List.of(), missing);
        assertTrue(all.contains("\\fBtrestle.listen.ssh = 2222\\fR\nThe SSH port for the console"), all);
        assertTrue(all.contains("\\fBtrestle.node.client-port = null\\fR\n.TQ"), "options that share a description");
    }

    /** Runs the completion in a bash without any other configuration. */
    @Test
    void bashCompletes(@TempDir Path place) throws Exception {
        Path script = place.resolve("script");
        Files.writeString(place.resolve("my.crt"), "");
        Files.writeString(script, typed("completion") + """
                try() { COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _trestle; echo "${COMPREPLY[*]}"; }
                cd "${0%/*}"
                try xmpp cl
                try trestle xmpp --node /data cluster st
                try xmpp cluster join 10.0.0.1 --d
                try user add bob a
                try xmpp certs my
                try nothing x
                """);
        Process bash = new ProcessBuilder("bash", "--norc", script.toString())
                .redirectErrorStream(true)
                .start();
        assertEquals(
                "clock cluster\nstatus\n--drop-data\nadmin api audit\nmy.crt\n\n",
                new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }
}

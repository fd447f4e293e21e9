package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An import stops with a clear error when the data that it keeps between records reaches its limit. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class ImportMemoryTest {
    private final MigrationConsole console;

    ImportMemoryTest() throws Exception {
        console = new MigrationConsole(1 << 20);
    }

    @AfterAll
    void stop() throws Exception {
        console.close();
    }

    /** Writes an input with this many copies of a record, in which {@code #} stands for the number of the copy. */
    private void put(String record, int copies) {
        String records = IntStream.range(0, copies)
                .mapToObj(copy -> record.replace("#", Integer.toString(copy)) + "\n")
                .collect(Collectors.joining());
        String input = record.startsWith("<")
                ? "<server-data xmlns='urn:xmpp:pie:0'><host jid='DOMAIN'>" + records + "</host></server-data>"
                : "{tables,[]}.\n" + records.replaceAll("`([^`]*)`", "<<\"$1\">>");
        console.put("input", input.replace("DOMAIN", TestCluster.DOMAIN));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            <user name='user#' password='secret'/>
            {passwd,{`user#`,`DOMAIN`},`secret`}.
            {muc_room,{`room#`,`conference.DOMAIN`},[{persistent,true}]}.
            {vcard,{`stranger#`,`DOMAIN`},{xmlel,`vCard`,[],[]}}.
            {sr_user,{`user#`,`DOMAIN`},{`group`,`DOMAIN`}}.
            {sr_group,{`group#`,`DOMAIN`},[]}.
            {pubsub_node,{{`user`,`DOMAIN`,``},`node#`},#,[],`pep`,[],[]}.
            """)
    void manySmallRecordsStopADryRun(String record) throws IOException {
        put(record, 10);
        console.run("import input --dry-run");

        put(record, 20_000);
        String output = console.refused("import input --dry-run");
        assertTrue(output.contains("more than 1 MiB of memory. Give the node a larger heap"), output);
    }
}

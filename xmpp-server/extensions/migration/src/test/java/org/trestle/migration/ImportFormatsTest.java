package org.trestle.migration;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.InputFiles;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** The readers of other servers' files, with files as people really save them and with damaged ones. */
final class ImportFormatsTest {
    private static final String XML = """
            <?xml version='1.0'?>
            <server-data xmlns='urn:xmpp:pie:0'>
             <host jid='example.com'>
              <user name='Alice' password='pä&amp;ss'>
               <query xmlns='jabber:iq:roster'><item jid='bob@example.com' name='Bób' subscription='to'/></query>
              </user>
             </host>
            </server-data>
            """;

    private static final String DUMP = """
            {tables,[{passwd,[{record_name,passwd}]}]}.
            {roster,{<<"alice">>,<<"example.com">>,{<<"bob">>,<<"example.com">>,<<>>}},
                    {<<"alice">>,<<"example.com">>},{<<"bob">>,<<"example.com">>,<<>>},
                    <<66,195,179,98>>,to,none,[],<<>>,[]}.
            {passwd,{<<"alice">>,<<"example.com">>},<<"pä&ss"/utf8>>}.
            """;

    private static final String LUA_ROSTER = """
            return {
              [false] = { ["version"] = 4; pending = {} };
              ["bob@example.com"] = { ["groups"] = {}; ["subscription"] = "to"; ["name"] = "B\\195\\179b"; };
            };
            """;

    private static final List<String> EXPECTED = List.of(
            "account alice@example.com pä&ss",
            "contact [alice@example.com, "
                    + ImportXmlElements.rosterItem("bob@example.com", "Bób", "to", false, false, List.of()) + "]");

    private final Map<String, byte[]> files = new TreeMap<>();

    /** The last argument of each call that the sink has received in the latest read. */
    private final List<Object> records = new ArrayList<>();

    private void put(String name, String text) {
        files.put(name, text.getBytes(StandardCharsets.UTF_8));
    }

    private Terminal terminal() {
        return (Terminal) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Terminal.class}, (proxy, method, arguments) -> {
                    String name = (String) arguments[0];
                    if (method.getName().equals("list")) {
                        List<String> entries = files.keySet().stream()
                                .filter(each -> each.startsWith(name + "/"))
                                .map(each -> each.substring(name.length() + 1).replaceFirst("/.*", "/"))
                                .distinct()
                                .toList();
                        return entries.isEmpty() ? null : entries;
                    }
                    if (!files.containsKey(name)) {
                        throw new ConsoleException("there is no file " + name);
                    }
                    return new ByteArrayInputStream(files.get(name));
                });
    }

    /** Returns the calls that the sink receives. */
    private List<String> read(String name) throws IOException, ConsoleException {
        List<String> calls = new ArrayList<>();
        records.clear();
        ImportMemory memory = new ImportMemory(64 << 20);
        ImportSink sink = (ImportSink) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ImportSink.class}, (proxy, method, arguments) -> {
                    if (method.isDefault()) {
                        return java.lang.reflect.InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    if (method.getName().equals("memory")) {
                        return memory;
                    }
                    records.add(arguments[arguments.length - 1]);
                    if (arguments[0] instanceof ImportedAccount account) {
                        calls.add("account " + account.jid() + " "
                                + account.entry(false).password());
                    } else if (!method.getName().equals("leftOut")) {
                        calls.add(method.getName() + " " + Arrays.toString(arguments));
                    }
                    return null;
                });
        ImportSource source = ImportFormats.detect(new InputFiles(terminal(), 8 << 20), name, "example.com");
        source.readOwners(sink);
        source.readData(sink);
        return calls;
    }

    private void putAllFormats(UnaryOperator<String> saved) {
        put("export.xml", saved.apply(XML));
        put("dump.txt", saved.apply(DUMP));
        put("prosody/example%2ecom/accounts/alice.dat", saved.apply("return { password = 'p\\195\\164&ss' };\n"));
        put("prosody/example%2ecom/roster/alice.dat", saved.apply(LUA_ROSTER));
        put("sql/users.json", saved.apply("[{\"username\":\"alice\",\"password\":\"pä&ss\",\"serverkey\":\"\"}]\n"));
        put(
                "sql/rosterusers.json",
                saved.apply(
                        "{\"username\":\"alice\",\"jid\":\"bob@example.com\",\"nick\":\"Bób\",\"subscription\":\"T\",\"ask\":\"N\"}\n"));
    }

    private void assertAllFormatsAreRead() throws Exception {
        for (String name : List.of("export.xml", "dump.txt", "prosody", "sql")) {
            List<String> calls = read(name).stream()
                    .map(call -> call.replace(" keep-groups='true'", ""))
                    .toList();
            assertEquals(EXPECTED, calls, name);
        }
    }

    @Test
    void everyFormatGivesTheSameRecords() throws Exception {
        putAllFormats(text -> text);
        assertAllFormatsAreRead();
    }

    @Test
    void aByteOrderMarkAndWindowsLineEndingsChangeNothing() throws Exception {
        putAllFormats(text -> "\uFEFF" + text.replace("\n", "\r\n") + "\r\n");
        assertAllFormatsAreRead();
    }

    @ParameterizedTest
    @CsvSource({
        "visitor, anyone",
        "participant, participants",
        "moderator, moderators",
        "none, none",
        "affiliated, none"
    })
    void aRoomOfProsodyAllowsNoMorePrivateMessagesThanBefore(String before, String after) throws Exception {
        put(
                "prosody/rooms%2eexample%2ecom/config/board.dat",
                "return { _data = { persistent = true; allow_pm = '" + before + "' } };");
        read("prosody");
        ImportedRoom room = (ImportedRoom) records.get(records.size() - 1);
        assertEquals(after, room.privacy().privateMessages());
    }

    /** A large import commits in the order of reading, and a vCard without a photo removes the avatar. */
    @Test
    void pepDataFollowsTheVCardAndThePrivateXml() throws Exception {
        putAllFormats(text -> text);
        put("export.xml", XML.replace("</user>", """
                <pubsub xmlns='http://jabber.org/protocol/pubsub#owner'><configure node='n'/></pubsub>
                <pubsub xmlns='http://jabber.org/protocol/pubsub'><items node='n'><item id='i'><x/></item></items></pubsub>
                <query xmlns='jabber:iq:private'><x xmlns='p'/></query><vCard xmlns='vcard-temp'/></user>"""));
        put("dump.txt", DUMP + """
                {pubsub_node,{{<<"alice">>,<<"example.com">>,<<>>},<<"n">>},1,[],<<"pep">>,[],[]}.
                {pubsub_item,{<<"i">>,1},1,unknown,unknown,[{xmlel,<<"x">>,[],[]}]}.
                {private_storage,{<<"alice">>,<<"example.com">>,<<"p">>},{xmlel,<<"x">>,[],[]}}.
                {vcard,{<<"alice">>,<<"example.com">>},{xmlel,<<"vCard">>,[],[]}}.
                """);
        put("prosody/example%2ecom/pep/alice.dat", "return { n = {} };");
        put("prosody/example%2ecom/pep_n/alice.list", "item({ name = 'x'; key = 'i' });");
        put("prosody/example%2ecom/private/alice.dat", "return { x = { name = 'x' } };");
        put("prosody/example%2ecom/vcard/alice.dat", "return { name = 'vCard' };");
        put("sql/pubsub_node.json", "{\"host\":\"alice@example.com\",\"node\":\"n\",\"nodeid\":1}");
        put("sql/pubsub_item.json", "{\"nodeid\":1,\"itemid\":\"i\",\"payload\":\"<x/>\"}");
        put("sql/private_storage.json", "{\"username\":\"alice\",\"data\":\"<x/>\"}");
        put("sql/vcard.json", "{\"username\":\"alice\",\"vcard\":\"<vCard/>\"}");
        assertAll(Stream.of("export.xml", "dump.txt", "prosody", "sql").map(name -> () -> {
            List<String> methods = read(name).stream()
                    .map(call -> call.substring(0, call.indexOf(' ')))
                    .toList();
            assertEquals(Set.of("account", "contact", "vCard", "privateXml"), Set.copyOf(methods.subList(0, 4)), name);
            assertEquals(List.of("pepNode", "pepItem"), methods.subList(4, methods.size()), name);
        }));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRoomKeepsItsArchiveSetting(boolean archived) throws Exception {
        put("dump.txt", DUMP + "{muc_room,{<<\"team\">>,<<\"muc.example.com\">>},[{mam," + archived + "}]}.");
        put(
                "prosody/muc%2eexample%2ecom/config/team.dat",
                "return { _data = { persistent = true; archiving = " + archived + " } };");
        put("prosody/muc%2eexample%2ecom/muc_log/other.list", "");
        for (String name : List.of("dump.txt", "prosody")) {
            read(name);
            ImportedRoom room = received(ImportedRoom.class).get(0);
            assertEquals(archived, room.archived(), name);
        }
    }

    @Test
    void aDestroyedProsodyRoomIsSkipped() throws Exception {
        String file = "prosody/muc%2eexample%2ecom/config/team.dat";
        put(file, "return { _data = { persistent = true; destroyed = true; hidden = true; locked = 1 } };");
        assertEquals(List.of("skipped [" + file + ", line 1, the room was destroyed]"), read("prosody"));
    }

    @Test
    void aChangedSqlContactKeepsItsGroups() throws Exception {
        BareJid alice = BareJid.of("alice@example.com");
        RosterImportExport rosters = new RosterImportExport(new LocalTables());
        putAllFormats(text -> text);
        put("sql/rostergroups.json", "{\"username\":\"alice\",\"jid\":\"bob@example.com\",\"grp\":\"Team\"}");
        read("sql");
        List<Element> first = received(Element.class);
        rosters.merge(alice, first).toCompletableFuture().get(60, TimeUnit.SECONDS);

        putAllFormats(text -> text.replace("Bób", "Robert"));
        read("sql");
        List<Element> changed = received(Element.class).stream()
                .filter(item -> !first.contains(item))
                .toList();
        rosters.merge(alice, changed).toCompletableFuture().get(60, TimeUnit.SECONDS);
        Element bob = rosters.items(alice).get(0);
        assertEquals("Robert", bob.attribute("name"));
        assertEquals(List.of("Team"), bob.children().stream().map(Element::text).toList());
    }

    private <T> List<T> received(Class<T> type) {
        return records.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Test
    void compressedFilesAreRead() throws Exception {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            out.write(DUMP.getBytes(StandardCharsets.UTF_8));
        }
        files.put("dump.gz", compressed.toByteArray());
        assertEquals(EXPECTED, read("dump.gz"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE"})
    void everyUnicodeEncodingIsReadWhateverTheFileDeclares(String encoding) throws Exception {
        Charset charset = Charset.forName(encoding);
        for (String declared : List.of("UTF-8", "UTF-16")) {
            files.put("wide.xml", ("\uFEFF" + XML.replace("?>", " encoding='" + declared + "'?>")).getBytes(charset));
            assertEquals(EXPECTED, read("wide.xml"), declared);
        }
        files.put("wide.txt", ("\uFEFF" + DUMP).getBytes(charset));
        assertEquals(EXPECTED, read("wide.txt"));
    }

    @Test
    void aFileWithoutAMarkIsUtf8UnlessItDeclaresAnotherEncoding() throws Exception {
        files.put("latin.xml", XML.replace("?>", " encoding='ISO-8859-1'?>").getBytes(StandardCharsets.ISO_8859_1));
        assertEquals(EXPECTED, read("latin.xml"));
        files.put("converted.xml", XML.replace("?>", " encoding='UTF-16'?>").getBytes(StandardCharsets.UTF_8));
        assertDamaged("converted.xml", "correct the encoding in its XML declaration");
        for (Charset charset : List.of(StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            for (String text : List.of(XML, DUMP)) {
                files.put("wide", text.getBytes(charset));
                assertDamaged("wide", "UTF-16 needs a byte order mark");
            }
        }
    }

    @Test
    void aDamagedFileInUtf16IsRefusedWithTheCause() throws Exception {
        String password = "\uD83D\uDE9A".repeat(5000);
        byte[] whole = XML.replace("pä&amp;ss", password).getBytes(StandardCharsets.UTF_16);
        files.put("wide.xml", whole);
        assertEquals("account alice@example.com " + password, read("wide.xml").get(0));
        files.put("cut.xml", Arrays.copyOf(whole, whole.length - 101));
        assertDamaged("cut.xml", "begins in UTF-16BE, but is truncated or damaged");
    }

    private void assertDamaged(String name, String expected) {
        String message =
                assertThrows(DamagedInputException.class, () -> read(name)).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void damageIsReportedWithItsPositionAndCause() {
        putAllFormats(text -> text);
        put("export.xml", XML.substring(0, XML.indexOf("</user>")));
        assertDamaged("export.xml", "export.xml, line 6, column 3: the file ends inside an element");
        put("dump.txt", DUMP.replace("to,none", "to;none"));
        assertDamaged("dump.txt", "dump.txt, line 4, column 29: expected \"}\" but found \";\"");
        put("prosody/example%2ecom/roster/alice.dat", "return os.execute('id')");
        assertDamaged("prosody", "alice.dat, line 1, column 18: a record must start with");
        put("sql/users.json", "{\"username\":\n}");
        assertDamaged("sql", "sql/users.json, line 2");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aParserCannotReadOrBuildMoreThanTheLimitOfARecord() {
        String root = "<server-data xmlns='urn:xmpp:pie:0'>";
        // The tokens never end, so only a limit inside the parser's input produces this error.
        for (String token : List.of("<a b='", "<!--", "<![CDATA[", "<?target ")) {
            put("export.xml", root + token + "x".repeat(5 << 20));
            assertDamaged("export.xml", "larger than 4 MiB");
        }
        put(
                "export.xml",
                root + "<a>"
                        + IntStream.range(0, 70_000)
                                .mapToObj(i -> "<n" + i + "/>")
                                .collect(Collectors.joining()));
        assertDamaged("export.xml", "too many different names");

        putAllFormats(text -> text);
        put("dump.txt", DUMP + "{" + "[],".repeat(300_000));
        assertDamaged("dump.txt", "larger than 16 MiB");
        put("prosody/example%2ecom/roster/alice.dat", "return {" + "{},".repeat(300_000));
        assertDamaged("prosody", "larger than 16 MiB");
        put("sql/users.json", "{\"username\":\"" + "x".repeat(17 << 20));
        assertDamaged("sql", "larger than 16 MiB");
    }

    @Test
    void anInvalidRecordIsSkippedAndTheRestIsRead() throws Exception {
        put("dump.txt", DUMP + "{vcard,{<<\"alice\">>}}.\n{bosh,1}.\n{bosh,2}.\n");
        List<String> calls = read("dump.txt");
        assertEquals(EXPECTED, calls.subList(0, 2));
        assertEquals(
                List.of(
                        "skipped [dump.txt, line 6, the record has fewer fields than expected]",
                        "skipped [the table bosh, this kind of data is not imported]"),
                calls.subList(2, calls.size()));
    }

    @Test
    void includedFilesAreConfinedToTheDirectoryOfTheExport() throws Exception {
        String including =
                "<server-data xmlns='urn:xmpp:pie:0'><include xmlns='http://www.w3.org/2001/XInclude' href='%s'/></server-data>";
        put("export/parts/host.xml", XML.replaceAll("(?s).*<host(.*</host>).*", "<host xmlns='urn:xmpp:pie:0'$1"));
        put("export/all.xml", including.formatted("parts/host.xml"));
        assertEquals(EXPECTED, read("export/all.xml"));
        for (String outside :
                List.of("../other.xml", "parts/%2e%2e/%2e%2e/other.xml", "/other.xml", "file:other.xml")) {
            put("export/all.xml", including.formatted(outside));
            assertDamaged("export/all.xml", "inside the directory of the export");
        }
        put("export/all.xml", including.formatted("all.xml"));
        assertDamaged("export/all.xml", "files include each other");
    }

    @Test
    void entitiesAreNeverExpanded() {
        put(
                "export.xml",
                XML.replace("<server-data", "<!DOCTYPE x [<!ENTITY a 'b'>]><server-data")
                        .replace("Bób", "&a;"));
        assertDamaged("export.xml", "line 5");
    }

    @Test
    void anUnknownOrEmptyFileNamesTheSupportedFormats() {
        put("users.csv", "alice,secret\n");
        put("empty", "");
        assertTrue(assertThrows(ConsoleException.class, () -> read("users.csv"))
                .getMessage()
                .contains("ejabberdctl dump"));
        assertTrue(assertThrows(ConsoleException.class, () -> read("empty"))
                .getMessage()
                .startsWith("empty is empty"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void randomDamageCausesNothingButAnErrorWithAPosition() throws Exception {
        int detected = 0;
        for (int seed = 0; seed < 1500; seed++) {
            Random random = new Random(seed);
            putAllFormats(text -> {
                StringBuilder damaged = new StringBuilder(text);
                int position = 10 + random.nextInt(text.length() - 10);
                String syntax = "{}[]<>\"'\\,;=.#0 &";
                return switch (random.nextInt(3)) {
                    case 0 -> text.substring(0, position);
                    case 1 -> damaged.deleteCharAt(position).toString();
                    default ->
                        damaged.insert(position, syntax.charAt(random.nextInt(syntax.length())))
                                .toString();
                };
            });
            try {
                read(List.of("export.xml", "dump.txt", "prosody", "sql").get(seed % 4));
            } catch (DamagedInputException damaged) {
                assertTrue(
                        damaged.getMessage().matches("(?s).*, line \\d+, column \\d+: .+"),
                        "seed " + seed + ": " + damaged.getMessage());
                detected++;
            }
        }
        assertTrue(detected > 700, detected + " files were recognized as damaged");
    }
}

package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;

/** An import reports whatever it does not keep, and grants no access that the former server may have refused. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class ImportRestrictionsTest {
    private static final String HOST = "p/trestle%2etest/";
    private static final String SERVICE = "p/conference%2etrestle%2etest/";
    private static final String BCRYPT = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
    private static final String SHA1 = Base64.getEncoder().encodeToString(new byte[20]);
    private static final String SHA256 = Base64.getEncoder().encodeToString(new byte[32]);

    private final MigrationConsole console;

    /** Each case has its own account {@code USER} and room, because all cases share one cluster. */
    private String name = "";

    private int cases;

    ImportRestrictionsTest() throws Exception {
        console = new MigrationConsole();
    }

    @BeforeEach
    void nextCase() {
        name = "case" + ++cases;
        console.files.clear();
    }

    @AfterAll
    void stop() throws Exception {
        console.close();
    }

    private void put(String file, String text) {
        console.put(
                file.replace("USER", name),
                text.replace("USER", name)
                        .replace("DOMAIN", TestCluster.DOMAIN)
                        .replace("BCRYPT", BCRYPT)
                        .replace("KEY1", SHA1)
                        .replace("KEY256", SHA256)
                        .replaceAll("`([^`]*)`", "<<\"$1\">>"));
    }

    /** Imports one record of an account or a room, in a format that is named by its path. */
    private String importRecord(String format, String record, String options) throws IOException {
        switch (format) {
            case "p" -> put(HOST + "accounts/USER.dat", "return { " + record + " };");
            case "p-room" ->
                put(SERVICE + "config/USER.dat", "return { _data = { persistent = true; " + record + " } };");
            case "dump" -> put("dump", "{tables,[]}.\n" + record + ".");
            case "dump-room" -> put("dump", "{tables,[]}.\n{muc_room,{`USER`,`conference.DOMAIN`},[" + record + "]}.");
            case "sql" -> put("sql/users.json", "{\"username\":\"USER\"," + record + "}");
            default ->
                put(
                        "xml",
                        "<server-data xmlns='urn:xmpp:pie:0'><host jid='DOMAIN'><user name='USER' " + record
                                + "</user></host></server-data>");
        }
        return console.run("import " + format.replace("-room", "") + options);
    }

    private String jid() {
        return name + "@" + TestCluster.DOMAIN;
    }

    private List<ScramKey> keys() {
        return console.node.accounts.transfer().keys(jid());
    }

    private Room room() {
        return Room.decode(Objects.requireNonNull(
                console.node.tables.get(RoomStore.ROOMS, name + "@conference." + TestCluster.DOMAIN)));
    }

    private static void assertReports(String output, String... parts) {
        for (String part : parts) {
            assertTrue(output.contains(part), () -> part + " is missing from " + output);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            p    | password = 'a'; disabled = true; disabled_meta = { reason = 'spam' } | disabled_meta
            p    | password = 'a'; disabled = 'yes'                                     | Accounts
            p    | password = 'a'; enabled = false                                      | the field enabled
            dump | {passwd,{`USER`,`DOMAIN`},`BANNED_ACCOUNT--20240101T00:00:00--1--x`} | the password of
            dump | {passwd,{`USER`,`DOMAIN`},`a`,locked}                                | the field number 3
            sql  | "password":"a","locked_until":{"year":2030}                          | the field locked_until
            xml  | password='a' expires='2020-01-01'>                                   | the field expires of <user>
            xml  | password='a' xmlns:p='http://prosody.im/protocol/extended-xep0227' p:disabled='true'> | Accounts
            """)
    void anAccountWithAKnownOrPossibleRestrictionIsDisabled(String format, String record, String reported)
            throws Exception {
        assertReports(importRecord(format, record, ""), reported);
        assertTrue(console.node.accounts.status(jid()).disabled());
    }

    @Test
    void theOperatorCanDeclareUnknownSettingsHarmless() throws Exception {
        assertReports(
                importRecord("sql", "\"password\":\"a\",\"email\":\"a@b\"", " --ignore-unknown"), "the field email");
        assertFalse(console.node.accounts.status(jid()).disabled());
        assertReports(importRecord("p-room", "color = 'red'", " --ignore-unknown"), "the field _data.color");
        assertFalse(room().config().membersOnly());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            p    | password = 'BCRYPT'
            p    | stored_key = 'abcd'; server_key = 'abcd'; salt = 's'; iteration_count = 4096
            dump | {passwd,{`USER`,`DOMAIN`,argon2},`opaque`}
            dump | {passwd,{`USER`,`DOMAIN`},{scram,`KEY256`,`KEY256`,`KEY1`,sha3_256,4096}}
            sql  | "password":"opaque","type":9
            sql  | "password":"KEY1","type":2,"serverkey":""
            sql  | "password":"opaque","salt":"abc"
            xml  | password='{SSHA}KEY256'>
            xml  | password='scram:opaque'>
            xml  | ><scram-credentials xmlns='urn:xmpp:pie:0#scram' mechanism='SCRAM-SHA3-256'><iter-count>4096</iter-count><salt>KEY1</salt><server-key>KEY256</server-key><stored-key>KEY256</stored-key></scram-credentials>
            """)
    void anUnknownCredentialNeverBecomesThePassword(String format, String record) throws Exception {
        assertReports(importRecord(format, record, ""), "skipped the password of " + jid());
        assertTrue(console.node.accounts.exists(jid()));
        assertEquals(List.of(), keys());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            dump | {passwd,{`USER`,`DOMAIN`,sha256},{scram,`KEY256`,`KEY256`,`KEY1`,sha256,4096}}. {passwd,{`USER`,`DOMAIN`,sha},{scram,`KEY1`,`KEY1`,`KEY1`,4096}}
            sql  | "type":3.0,"password":"KEY256","serverkey":"KEY256","salt":"KEY1","iterationcount":4096.0} {"username":"USER","password":"KEY1","serverkey":"KEY1","salt":"KEY1","iterationcount":4096
            xml  | password='scram:sha256,KEY256,KEY256,KEY1,4096'><scram-credentials xmlns='urn:xmpp:pie:0#scram' mechanism='SCRAM-SHA-1'><iter-count>4096</iter-count><salt>KEY1</salt><server-key>KEY1</server-key><stored-key>KEY1</stored-key></scram-credentials>
            """)
    void allKeysOfAnAccountAreKept(String format, String record) throws Exception {
        assertReports(importRecord(format, record, " --json"), "\"accounts\":1,", "\"skipped\":0,");
        assertEquals(
                List.of(ScramHash.SHA_1, ScramHash.SHA_256),
                keys().stream().map(ScramKey::hash).toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            p-room    | restrict_domains = { ['a.example'] = true }     | _data.restrict_domains | membersOnly=true
            p-room    | whois = 'owners'                                | _data.whois            | membersOnly=true
            p-room    | default_history_messages = 5                    | default_history        | membersOnly=false
            p-room    | archiving = true                                | Rooms                  | archived=false
            dump-room | {allow_strangers,false}                         | opts.allow_strangers   | membersOnly=true
            dump-room | {moderated,sometimes}                           | opts.moderated         | membersOnly=true
            dump-room | {captcha_protected,true}                        | captcha_protected      | membersOnly=true
            dump-room | {public_list,false}                             | public_list            | listed=false
            dump-room | {allow_visitor_status,false}                    | allow_visitor_status   | membersOnly=false
            dump-room | {allowpm,friends}                               | allowpm = friends      | privateMessages=none
            dump-room | {allow_private_messages_from_visitors,nobody}   | Rooms                  | privateMessages=participants
            dump-room | {roles,[{{`a`,`example.org`,<<>>},visitor}]}    | the role visitor       | moderated=true
            dump-room | {affiliations,[{{`a`,`example.org`,<<>>},odd}]} | the affiliation odd    | a@example.org=OUTCAST
            """)
    void aRoomIsNoMoreOpenThanBefore(String format, String record, String reported, String state) throws Exception {
        assertReports(importRecord(format, record, ""), reported);
        assertReports(room().toString(), state);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vcard", "vcard_muc"})
    void aRoomOfProsodyKeepsItsPicture(String store) throws Exception {
        put(
                SERVICE + store + "/USER.dat",
                "return { name = 'vCard'; { name = 'PHOTO'; { name = 'BINVAL'; 'AAAA' } } };");
        assertReports(importRecord("p-room", "", " --json"), "\"skipped\":0,");
        Peer client = console.node.client("visitor", name);
        RoomFixture.assertHas(
                "<BINVAL>AAAA",
                RoomFixture.last(RoomFixture.ask(
                        client,
                        Iq.Type.GET,
                        name + "@conference." + TestCluster.DOMAIN,
                        "<vCard xmlns='vcard-temp'/>")));
    }

    @Test
    void aPepNodeWithAnUnknownAccessModelIsPrivate() throws Exception {
        put(HOST + "pep/USER.dat", "return { n = { config = { access_model = 'authorize'; color = 'red' } } };");
        put(HOST + "pep_n/USER.list", "item({ name = 'diary'; key = 'i' });");
        assertReports(importRecord("p", "password = 'a'", ""), "so whitelist is used", "the field pubsub#color");
        Peer owner = console.node.client(name, "desk");
        String pubsub = "<pubsub xmlns='http://jabber.org/protocol/pubsub";
        RoomFixture.assertHas(
                "<diary",
                RoomFixture.last(RoomFixture.ask(owner, Iq.Type.GET, jid(), pubsub + "'><items node='n'/></pubsub>")));
        RoomFixture.assertHas(
                "<value>whitelist</value><option",
                RoomFixture.last(
                        RoomFixture.ask(owner, Iq.Type.GET, jid(), pubsub + "#owner'><configure node='n'/></pubsub>")));
    }

    /** ejabberd 26.03 inserted {@code approved} in the middle of the record. */
    @Test
    void theHeaderOfADumpNamesTheFieldsOfItsRecords() throws Exception {
        put("dump", """
                {tables,[{roster,[{record_name,roster},
                  {attributes,[usj,us,jid,name,subscription,approved,ask,groups,askmessage,xs,color]}]}]}.
                {passwd,{`USER`,`DOMAIN`},`a`}.
                {roster,{},{`USER`,`DOMAIN`},{`b`,`example.org`,<<>>},`B`,none,true,out,[`Team`],<<>>,[],red}.
                {roster,{},{`USER`,`DOMAIN`},{`c`,`example.org`,<<>>},`C`,both,false,none,[],<<>>,[],blue}.
                """);
        assertReports(
                console.run("import dump"), "the field color in the table roster (2 times, first in dump, line 4)");
        assertReports(
                new RosterImportExport(console.node.tables)
                        .items(BareJid.of(jid()))
                        .toString(),
                "approved='true' ask='subscribe' subscription='none'><group>Team<");
    }

    @Test
    void everyFileOfADirectoryIsAccountedFor() throws Exception {
        for (String file : List.of(
                "p/prosody.sqlite", HOST + "tombstones.dat", HOST + "cron.dat", HOST + "account_details/a.dat")) {
            put(file, "return {};");
        }
        put(HOST + "roster/USER.dat", "return { ['b@example.org'] = { subscription = 'both'; note = 'x' } };");
        assertReports(
                importRecord("p", "password = 'a'; created = 1", ""),
                "the file p/prosody.sqlite",
                "tombstones.dat",
                "the store account_details",
                "the field note in the store roster",
                "stores: cron",
                "the store accounts: created");
        put("x/all.xml", "<server-data xmlns='urn:xmpp:pie:0'/>");
        put("x/forgotten.xml", "<host xmlns='urn:xmpp:pie:0' jid='DOMAIN'/>");
        assertReports(console.run("import x"), "skipped the file x/forgotten.xml");
    }

    @Test
    void sharedGroupsShowNoMoreThanBefore() throws Exception {
        put("dump", """
                {tables,[]}.
                {passwd,{`USER`,`DOMAIN`},`a`}.
                {sr_user,{`USER`,`DOMAIN`},{`a`,`DOMAIN`}}.
                {sr_user,{`gone`,`DOMAIN`},{`a`,`DOMAIN`}}.
                {sr_user,{`USER`,`DOMAIN`},{`b`,`DOMAIN`}}.
                {sr_group,{`a`,`DOMAIN`},[{label,`Staff`},{displayed_groups,[`a`]}]}.
                {sr_group,{`b`,`DOMAIN`},[{label,`Customers`},{displayed_groups,[`a`]}]}.
                {sr_group,{`c`,`DOMAIN`},[{label,`Staff`},{all_users,true},{displayed_groups,[`c`]}]}.
                """);
        assertReports(
                console.run("import dump"),
                "the member gone@trestle.test of the group Staff",
                "the groups that Customers displays (a)",
                "the group Staff: a group with other members already has this name");
        put("sql/users.json", "");
        put("sql/sr_group.json", "{\"name\":\"Sql\",\"opts\":\"[{displayed_groups,[<<\\\"Sql\\\">>]}]\"}");
        put("sql/sr_user.json", "{\"jid\":\"USER@DOMAIN\",\"grp\":\"Sql\"}");
        console.run("import sql");
        put("groups.txt", "\uFEFF[Text]\r\n\r\nUSER@DOMAIN=Name\r\n");
        assertReports(console.run("import groups.txt"), "the display name");
        put(HOST + "group_info/id.dat", "return { name = 'Circle' };");
        put(HOST + "groups/id.dat", "return { USER = true };");
        importRecord("p", "password = 'a'", "");

        GroupStore groups = new GroupStore(console.node);
        assertEquals(
                List.of("Circle true", "Customers false", "Sql true", "Staff true", "Text true"),
                groups.list().stream()
                        .map(group -> group.name() + " " + group.sharedRoster())
                        .toList());
        groups.list().forEach(group -> assertEquals(List.of(jid()), groups.members(group)));
    }

    @Test
    void anOfflineMessageKeepsItsStanzaIdOnlyIfTheArchiveHasIt() throws Exception {
        String message =
                "<message xmlns='jabber:client' from='jon@example.org/desk' to='USER@DOMAIN' type='chat'><body>%1$s</body>"
                        + "<stanza-id xmlns='urn:xmpp:sid:0' by='USER@DOMAIN' id='%1$s'/></message>";
        String record = "password='a'><offline-messages>" + message.formatted("both") + message.formatted("offline")
                + "</offline-messages><archive xmlns='urn:xmpp:pie:0#mam'><result xmlns='urn:xmpp:mam:2' id='both'>"
                + "<forwarded xmlns='urn:xmpp:forward:0'><delay xmlns='urn:xmpp:delay' stamp='"
                + console.cluster.timers.now()
                + "'/>" + message.formatted("both") + "</forwarded></result></archive>";
        importRecord("xml", record, "");
        importRecord("xml", record, "");

        Peer client = console.node.client(name, "desk");
        client.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        List<String> received = new ArrayList<>();
        while (received.size() < 2) {
            if (client.expect() instanceof Message each) {
                Element id = each.child("stanza-id", "urn:xmpp:sid:0");
                received.add(
                        each.child("body", "jabber:client").text() + " " + (id == null ? "no ID" : id.attribute("id")));
            }
        }
        assertEquals(List.of("both both", "offline no ID"), received);
    }
}

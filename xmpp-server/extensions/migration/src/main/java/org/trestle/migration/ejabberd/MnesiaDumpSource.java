package org.trestle.migration.ejabberd;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the file that {@code ejabberdctl dump} writes. Each record is a tuple that starts with the name of its table. */
public final class MnesiaDumpSource implements ImportSource {
    /** The tables of indexes, caches and transient state. */
    private static final Set<String> INTERNAL_TABLES = Set.of(
            "pubsub_index",
            "vcard_search",
            "caps_features",
            "roster_version",
            "reg_users_counter",
            "motd_users",
            "local_config",
            "last_activity");

    private static final int MAX_TABLES = 1000;

    private static final List<String> PRIVACY_RULE = List.of(
            "type",
            "value",
            "action",
            "order",
            "match_all",
            "match_iq",
            "match_message",
            "match_presence_in",
            "match_presence_out");

    private interface RecordHandler {
        void accept(LuaOrErlangValue record) throws ConsoleException;
    }

    private final InputFiles files;
    private final String name;
    private final MnesiaLayouts layouts = new MnesiaLayouts();
    private final EjabberdPepNodes nodes = new EjabberdPepNodes();

    /** The tables that have records. */
    private final Set<String> tables = new HashSet<>();

    public MnesiaDumpSource(InputFiles files, String name) {
        this.files = files;
        this.name = name;
    }

    @Override
    public String format() {
        return "a Mnesia dump of ejabberd";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        EjabberdAccounts accounts = new EjabberdAccounts();
        read(
                sink,
                Map.of(
                        "passwd",
                                record -> accounts.add(
                                        sink, owner(record), record, account -> credentials(account, record)),
                        "private_storage", record -> findBan(sink, accounts, record),
                        "muc_room",
                                record -> EjabberdRoom.send(
                                        sink, EjabberdTerms.owner(record.get("name_host")), record.get("opts")),
                        "pubsub_node", record -> node(sink, record)));
        accounts.sendTo(sink);
    }

    /** Since ejabberd 25.03, the key of a record ends with the type of its password. */
    private static void credentials(ImportedAccount account, LuaOrErlangValue record) {
        LuaOrErlangValue key = record.get("us");
        String type = key.items().size() > 2 ? key.get(2).text() : "";
        LuaOrErlangValue password = record.get("password");
        password.markRead();
        int size = password.items().size();
        if (password.isScalar() && (type.isEmpty() || type.equals("plain"))) {
            account.setPassword(password.text());
        } else if ((size == 5 || size == 6) && password.get(0).is("scram")) {
            // The older form of the record lacks the hash function before the iteration count.
            ScramKey scram = ScramCredentials.ofBase64(
                    password.get(3).text(),
                    password.get(size - 1).number(),
                    password.get(1).text(),
                    password.get(2).text());
            account.addKey(ScramCredentials.requireHash(
                    scram, size == 5 ? "sha" : password.get(4).text()));
        } else {
            throw new IllegalArgumentException("it is neither in plain text nor a SCRAM key");
        }
    }

    private static void findBan(ImportSink sink, EjabberdAccounts accounts, LuaOrErlangValue record) {
        // The second pass reads the other records, and reports their unknown fields.
        record.markRead();
        LuaOrErlangValue key = record.get("usns");
        if (key.get(2).is(ImportXmlElements.EJABBERD_BAN)
                && ImportXmlElements.isBan(EjabberdTerms.element(record.get("xml"), ""))) {
            accounts.ban(sink, EjabberdTerms.owner(key));
        }
    }

    private void node(ImportSink sink, LuaOrErlangValue record) {
        LuaOrErlangValue host = record.get("nodeid").get(0);
        if (host.isScalar()) {
            throw new IllegalArgumentException("the nodes of a publish-subscribe service are not imported");
        }
        record.leaveOut("parents", "type", "owners");
        String number = record.get("id").text();
        nodes.add(
                sink,
                number,
                EjabberdTerms.owner(host),
                record.get("nodeid").get(1).text());
        record.get("options")
                .asProperties()
                .entries()
                .forEach((option, value) -> nodes.option(sink, number, option, EjabberdTerms.optionValues(value)));
    }

    private void nodeMember(ImportSink sink, LuaOrErlangValue state) {
        state.leaveOut("items");
        state.get("stateid").markRead();
        boolean subscribed = false;
        for (LuaOrErlangValue subscription : state.get("subscriptions").items()) {
            if (subscription.get(0).is("subscribed")) {
                subscription.markRead();
                subscribed = true;
            }
        }
        nodes.member(
                sink,
                state.get("nodeidx").text(),
                EjabberdTerms.address(state.get("stateid").get(0)),
                state.get("affiliation").text(),
                subscribed);
    }

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        EjabberdGroups groups = new EjabberdGroups();
        read(
                sink,
                Map.of(
                        "roster", record -> contact(sink, record),
                        "vcard",
                                record -> sink.vCard(
                                        owner(record), EjabberdTerms.element(record.get("vcard"), "vcard-temp")),
                        "private_storage", record -> privateXml(sink, record),
                        "privacy", record -> privacyLists(sink, record),
                        "pubsub_state", record -> nodeMember(sink, record),
                        "offline_msg", record -> offlineMessage(sink, record),
                        "archive_prefs", record -> archivePreferences(sink, record),
                        "archive_msg", record -> archivedMessage(sink, record),
                        "sr_group", record -> groups.add(sink, groupId(record), groupHost(record), record.get("opts")),
                        "sr_user",
                                record -> groups.member(
                                        sink,
                                        groupId(record),
                                        groupHost(record),
                                        EjabberdTerms.address(record.get("us")))));
        groups.sendTo(sink);
        nodes.sendTo(sink);
        // The PEP items need a pass of their own. They must follow the vCards and the private XML (see
        // ImportSink.pepNode), but a dump has its tables in no particular order.
        if (tables.contains("pubsub_item")) {
            read(sink, Map.of("pubsub_item", record -> pepItem(sink, record)));
        }
        for (String table : new TreeSet<>(tables)) {
            if (INTERNAL_TABLES.contains(table)) {
                sink.leftOut("tables", table);
            } else if (!layouts.isImported(table)) {
                sink.skipped("the table " + table, ImportXmlElements.UNSUPPORTED_DATA);
            }
        }
    }

    private static String groupId(LuaOrErlangValue record) {
        return record.get("group_host").get(0).text();
    }

    private static String groupHost(LuaOrErlangValue record) {
        return record.get("group_host").get(1).text();
    }

    private void pepItem(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        record.leaveOut("creation", "modification");
        record.get("itemid").markRead();
        nodes.item(
                sink,
                record.get("nodeidx").text(),
                record.get("itemid").get(0).text(),
                EjabberdTerms.element(record.get("payload").get(0), ""));
    }

    private static BareJid owner(LuaOrErlangValue record) {
        return EjabberdTerms.owner(record.get("us"));
    }

    private static void privateXml(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        LuaOrErlangValue key = record.get("usns");
        key.markRead();
        sink.privateXml(EjabberdTerms.owner(key), EjabberdTerms.element(record.get("xml"), ""));
    }

    private static void offlineMessage(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        record.leaveOut("from", "to");
        record.get("expire").is("never");
        sink.offlineMessage(
                owner(record),
                EjabberdTerms.time(record.get("timestamp")),
                EjabberdTerms.element(record.get("packet"), Namespaces.CLIENT));
    }

    private static void archivePreferences(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        sink.archivePreferences(
                owner(record),
                ImportXmlElements.archivePreferences(
                        record.get("default").text(),
                        EjabberdTerms.addresses(record.get("always")),
                        EjabberdTerms.addresses(record.get("never"))));
    }

    private static void contact(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        record.leaveOut("usj");
        String ask = record.get("ask").oneOf("none", "out", "in", "both");
        Element item = ImportXmlElements.rosterItem(
                EjabberdTerms.address(record.get("jid")),
                record.get("name").text(),
                record.get("subscription").text(),
                ask.equals("out") || ask.equals("both"),
                record.get("approved").flagOr(false),
                EjabberdTerms.optionValues(record.get("groups")));
        EjabberdTerms.contact(
                sink,
                owner(record),
                item,
                ask.equals("in") || ask.equals("both"),
                record.get("askmessage").textOr(""));
    }

    private static void privacyLists(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        BareJid owner = owner(record);
        String defaultList = record.get("default").text();
        for (LuaOrErlangValue list : record.get("lists").items()) {
            boolean isDefault = list.get(0).text().equals(defaultList);
            for (LuaOrErlangValue rule : list.get(1).items()) {
                rule.asRecord(PRIVACY_RULE).markRead();
                if (isDefault
                        && rule.get("type").is("jid")
                        && rule.get("action").is("deny")
                        && rule.get("match_all").is("true")) {
                    sink.attempt(
                            () -> "a blocked address of " + owner,
                            () -> sink.blocked(owner, Jid.of(EjabberdTerms.address(rule.get("value")))));
                } else {
                    sink.skipped("a privacy rule of " + owner, ImportXmlElements.UNSUPPORTED_PRIVACY_RULE);
                }
            }
        }
    }

    private static void archivedMessage(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        record.leaveOut("peer", "bare_peer", "nick", "origin_id");
        String id = record.get("id").text();
        Instant time = EjabberdTerms.time(record.get("timestamp"));
        Element message = EjabberdTerms.element(record.get("packet"), Namespaces.CLIENT);
        if (record.get("type").oneOf("chat", "groupchat").equals("groupchat")) {
            Jid sender = Jid.parse(EjabberdTerms.address(record.get("peer")));
            record.get("peer").markRead();
            sink.roomMessage(
                    owner(record),
                    new ImportedRoomMessage(id, time, record.get("nick").text(), sender, false, message));
        } else {
            sink.archivedMessage(owner(record), id, time, message);
        }
    }

    /** Passes the records of some tables to their handlers, and notes which tables the dump has. */
    private void read(ImportSink sink, Map<String, RecordHandler> handlers) throws IOException, ConsoleException {
        try (ErlangReader reader = new ErlangReader(new ByteScanner(name, files.open(name)))) {
            Supplier<String> position = () -> name + ", line " + reader.line();
            for (LuaOrErlangValue next = reader.next(); next != null; next = reader.next()) {
                LuaOrErlangValue record = next;
                String table = record.items().isEmpty()
                        ? "without a name"
                        : record.get(0).textOr("without a name");
                RecordHandler handler = handlers.get(table);
                if (table.equals("tables")) {
                    sink.attempt(position, () -> layouts.readHeader(record));
                } else if (tables.add(table) && tables.size() > MAX_TABLES) {
                    throw new DamagedInputException(
                            name, reader.line(), 1, "the dump has more than " + MAX_TABLES + " tables");
                } else if (handler != null) {
                    sink.consume(
                            "the table " + table,
                            position,
                            record,
                            () -> handler.accept(layouts.withFieldNames(table, record)));
                }
            }
        }
    }
}

package org.trestle.migration;

import com.google.common.collect.Lists;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.pubsub.AccountPepDataAccess;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.xep0227.GroupElements;
import org.trestle.migration.xep0227.Xep0227Source;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveRecord;
import org.trestle.xmpp.archive.ArchivePayload;

/** Writes the accounts, their data, the rooms and the groups as one XEP-0227 document. It holds the data of a few accounts in memory; see {@link AccountPrefetch}. */
final class Exporter {
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String PUBSUB_OWNER = PUBSUB + "#owner";
    private static final String PRIVACY = "jabber:iq:privacy";

    /** The store reads the data of this many accounts while as many others are written. */
    private static final int PREFETCHED_ACCOUNTS = 16;

    private final MigrationDependencies services;
    private final MigrationReport report;
    private final Writer out;
    private final AccountPepDataAccess content;
    private final RosterImportExport rosters;
    private final ByteBuf message = Unpooled.buffer();

    Exporter(MigrationDependencies services, MigrationReport report, Writer out) {
        this.services = services;
        this.report = report;
        this.out = out;
        this.content = services.content(MigrationDependencies.pool(1));
        this.rosters = services.rosters();
    }

    void run() throws IOException, ConsoleException {
        Map<String, List<Account>> byDomain = new TreeMap<>();
        for (Account account : services.accounts().listWithGuests()) {
            if (account.status().isGuest()) {
                report.skipped(account.jid(), "temporary accounts are not exported");
            } else {
                byDomain.computeIfAbsent(BareJid.of(account.jid()).domain(), domain -> new ArrayList<>())
                        .add(account);
            }
        }
        out.write("<?xml version='1.0' encoding='UTF-8'?>\n<server-data xmlns='" + Xep0227Source.NAMESPACE + "'>\n");
        for (Map.Entry<String, List<Account>> domain : byDomain.entrySet()) {
            host("host", Xep0227Source.NAMESPACE, domain.getKey(), domain.getValue(), false);
        }
        // The extensions come last, because another server may stop at the first element that it does not know.
        for (Map.Entry<String, List<Account>> domain : byDomain.entrySet()) {
            host(Xep0227Source.DISABLED_HOST, Xep0227Source.EXTENSION, domain.getKey(), domain.getValue(), true);
        }
        new RoomExport(services, report, out).run();
        groups();
        out.write("</server-data>\n");
        ExportOmissions.report(services.cluster().tables(), report);
    }

    /** Writes either the enabled or the disabled accounts of a domain. */
    private void host(String tag, String namespace, String domain, List<Account> accounts, boolean disabled)
            throws IOException, ConsoleException {
        List<Account> selected = accounts.stream()
                .filter(account -> account.status().disabled() == disabled)
                .toList();
        if (!selected.isEmpty()) {
            out.write("<" + tag + XmlWriter.attribute("xmlns", namespace) + XmlWriter.attribute("jid", domain) + ">\n");
            users(selected);
            out.write("</" + tag + ">\n");
        }
    }

    private void users(List<Account> accounts) throws IOException, ConsoleException {
        Queue<AccountPrefetch> prefetched = new ArrayDeque<>();
        Iterator<List<Account>> batches =
                Lists.partition(accounts, PREFETCHED_ACCOUNTS).iterator();
        for (Account account : accounts) {
            if (prefetched.size() <= PREFETCHED_ACCOUNTS && batches.hasNext()) {
                for (Account later : batches.next()) {
                    prefetched.add(new AccountPrefetch(services.store(), content, BareJid.of(later.jid())));
                }
            }
            user(account, prefetched.remove());
        }
    }

    private void groups() throws IOException {
        GroupStore groups = new GroupStore(services.cluster());
        Map<String, Map<String, String>> rooms = services.groups().roomsByGroupId();
        for (Group group : groups.list()) {
            if (group.directory() != null) {
                report.skipped(
                        "the group " + group.qualifiedName() + " and its affiliations with rooms",
                        "its LDAP directory defines it");
            } else {
                write(GroupElements.of(new ImportedGroup(
                        group.name(),
                        group.description(),
                        group.sharedRoster(),
                        groups.members(group),
                        null,
                        rooms.getOrDefault(group.id(), Map.of()))));
                report.add(MigratedRecordType.GROUPS, 1);
            }
        }
    }

    private void user(Account stored, AccountPrefetch data) throws IOException, ConsoleException {
        BareJid account = data.account();
        out.write("<user" + XmlWriter.attribute("name", account.local()) + ">\n");
        for (ScramKey key : services.credentials().keys(stored.jid())) {
            write(credentials("scram-credentials", Xep0227Source.SCRAM, key));
        }
        for (ScramKey key : services.credentials().alternateKeys(stored.jid())) {
            write(credentials("alternate-credentials", Xep0227Source.EXTENSION, key));
        }
        if (stored.admin()) {
            write(Element.of("administrator", Xep0227Source.EXTENSION).build());
        }
        roster(account);
        each(MigratedRecordType.SUBSCRIPTION_REQUESTS, rosters.requests(account));
        blockList(account);
        AccountPrefetch.Profile profile = data.profile();
        each(MigratedRecordType.VCARDS, profile.vCard().stream().toList());
        section(MigratedRecordType.PRIVATE_XML, Element.of("query", "jabber:iq:private"), profile.privateXml());
        nodes(profile.nodes());
        each(
                MigratedRecordType.ARCHIVE_PREFERENCES,
                Stream.ofNullable(services.archivePreferences().get(account)).toList());
        section(
                MigratedRecordType.OFFLINE_MESSAGES,
                Element.of("offline-messages", Xep0227Source.NAMESPACE),
                services.offlineMessages().messages(account).stream()
                        .map(MessageElementConverter::element)
                        .toList());
        archive(data.archive());
        out.write("</user>\n");
        report.add(MigratedRecordType.ACCOUNTS, 1);
        report.progress();
    }

    private static Element credentials(String name, String namespace, ScramKey key) {
        Base64.Encoder base64 = Base64.getEncoder();
        Element parts = Element.of(name, Xep0227Source.SCRAM)
                .attribute("mechanism", key.hash().mechanism())
                .child("iter-count", Integer.toString(key.iterations()))
                .child("salt", base64.encodeToString(key.salt()))
                .child("server-key", base64.encodeToString(key.serverKey()))
                .child("stored-key", base64.encodeToString(key.storedKey()))
                .build();
        return new Element(namespace, name, parts.attributes(), parts.content());
    }

    private void roster(BareJid account) throws IOException {
        List<Element> all = rosters.items(account);
        List<Element> own = rosters.ownItems(account);
        Element.Builder query = Element.of("query", ImportXmlElements.ROSTER);
        if (!own.equals(all)) {
            all.forEach(query::child);
            write(query.attribute(new Attribute(Xep0227Source.EXTENSION, Xep0227Source.OWN_ROSTER, "follows"))
                    .build());
            query = Element.of(Xep0227Source.OWN_ROSTER, Xep0227Source.EXTENSION);
        }
        section(MigratedRecordType.CONTACTS, query, own);
    }

    /**
     * Exports an account's block list as its default privacy list. XEP-0227 has no element for block lists, but the two
     * are equivalent (XEP-0191 5).
     */
    private void blockList(BareJid account) throws IOException {
        Element.Builder list = Element.of("list", PRIVACY).attribute("name", "blocked");
        int order = 0;
        for (Jid jid : services.blockLists().blocked(account)) {
            list.child(Element.of("item", PRIVACY)
                    .attribute("type", "jid")
                    .attribute("value", jid.toString())
                    .attribute("action", "deny")
                    .attribute("order", Integer.toString(order++))
                    .build());
        }
        if (order > 0) {
            write(Element.of("query", PRIVACY)
                    .child(Element.of("default", PRIVACY)
                            .attribute("name", "blocked")
                            .build())
                    .child(list.build())
                    .build());
            report.add(MigratedRecordType.BLOCKED_ADDRESSES, order);
        }
    }

    private void nodes(List<AccountPepDataAccess.NodeContent> nodes) throws IOException {
        if (nodes.isEmpty()) {
            return;
        }
        Element.Builder owner = Element.of("pubsub", PUBSUB_OWNER);
        Element.Builder published = Element.of("pubsub", PUBSUB);
        for (AccountPepDataAccess.NodeContent each : nodes) {
            PubSubNode node = each.node();
            owner.child(Element.of("configure", PUBSUB_OWNER)
                    .attribute("node", node.name())
                    .child(node.config().form(DataForm.Type.SUBMIT, List.of()).element())
                    .build());
            Element.Builder affiliations =
                    Element.of("affiliations", PUBSUB_OWNER).attribute("node", node.name());
            node.allAffiliations()
                    .forEach((jid, affiliation) -> affiliations.child(member("affiliation", jid, affiliation.text())));
            Element.Builder subscriptions =
                    Element.of("subscriptions", PUBSUB_OWNER).attribute("node", node.name());
            node.subscriptions().forEach(jid -> subscriptions.child(member("subscription", jid, "subscribed")));
            owner.child(affiliations.build()).child(subscriptions.build());
            Element.Builder items = Element.of("items", PUBSUB).attribute("node", node.name());
            each.items().forEach(item -> items.child(item.element(PUBSUB, node, true)));
            published.child(items.build());
            report.add(MigratedRecordType.PEP_ITEMS, each.items().size());
            report.leftOut("PEP items", "publishers and times of publication");
        }
        write(owner.build());
        write(published.build());
        report.add(MigratedRecordType.PEP_NODES, nodes.size());
    }

    private static Element member(String name, Jid jid, String state) {
        return Element.of(name, PUBSUB_OWNER)
                .attribute("jid", jid.toString())
                .attribute(name, state)
                .build();
    }

    private void archive(ArchivePager pages) throws IOException, ConsoleException {
        out.write("<archive xmlns='" + Xep0227Source.ARCHIVE + "'>\n");
        for (List<ArchiveRecord> page = pages.next(); !page.isEmpty(); page = pages.next()) {
            for (ArchiveRecord record : page) {
                archivedMessage(record);
            }
            report.add(MigratedRecordType.ARCHIVED_MESSAGES, page.size());
            report.progress();
        }
        out.write("</archive>\n");
    }

    /** Copies the stored content, as a client would get it. Parsing it into elements would take most of the export's time. */
    private void archivedMessage(ArchiveRecord record) throws IOException {
        ArchivePayload.decode(record.payload()).encodeStandalone(message.clear());
        out.write("<result xmlns='" + ImportXmlElements.MAM + "'" + XmlWriter.attribute("id", record.id())
                + "><forwarded xmlns='urn:xmpp:forward:0'><delay xmlns='" + ImportXmlElements.DELAY + "' stamp='"
                + Instant.ofEpochMilli(record.time()) + "'/>" + message.toString(StandardCharsets.UTF_8)
                + "</forwarded></result>\n");
    }

    private void section(MigratedRecordType kind, Element.Builder parent, List<Element> children) throws IOException {
        if (!children.isEmpty()) {
            children.forEach(parent::child);
            write(parent.build());
            report.add(kind, children.size());
        }
    }

    private void each(MigratedRecordType kind, List<Element> elements) throws IOException {
        for (Element element : elements) {
            write(element);
        }
        report.add(kind, elements.size());
    }

    private void write(Element element) throws IOException {
        out.write(XmlWriter.text(element, ""));
        out.write('\n');
    }
}

package org.trestle.feature.invitation;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.accounts.GuestAccounts;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.invitation.Invitation.Kind;
import org.trestle.feature.invitation.InvitationStore.Issued;
import org.trestle.feature.invitation.InvitationStore.Stored;
import org.trestle.feature.qrcode.QrCodeText;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that create, list and revoke invitation and reset links. */
final class InvitationCommands {
    private static final Duration DEFAULT_RESET_LIFETIME = Duration.ofDays(1);
    private static final Duration MAX_LIFETIME = Duration.ofDays(90);
    private static final int MAX_GROUPS = 20;
    private static final int MAX_NOTE_CHARS = 200;
    private static final int DEFAULT_PAGE_LINKS = 200;

    private record Listed(Stored stored, List<String> groups) {
        Invitation invitation() {
            return stored.invitation();
        }
    }

    private record Created(
            Listed listed,
            @Nullable String link,
            String uri,
            @Nullable String qr) {}

    private record Page(List<Listed> links, int offset, int total) {}

    private static final OutputFields<Listed> LISTED = OutputFields.of(fields -> fields.with(
                    "id", OutputSchema.TEXT, listed -> listed.stored().id())
            .with(
                    "kind",
                    OutputSchema.TEXT,
                    listed -> listed.invitation().kind().value())
            .with("domain", OutputSchema.TEXT, listed -> listed.invitation().domain())
            .optional("jid", OutputSchema.TEXT, listed -> listed.invitation().account())
            .optional("inviter", OutputSchema.TEXT, listed -> inviter(listed.invitation()))
            .with("groups", OutputSchema.list(OutputSchema.TEXT), Listed::groups)
            .with("note", OutputSchema.TEXT, listed -> listed.invitation().note())
            .with("expires", OutputSchema.TEXT, listed -> listed.invitation().expires()));

    private static final OutputFields<Page> PAGE =
            OutputFields.of(fields -> fields.with("links", OutputSchema.list(LISTED), Page::links)
                    .with("offset", OutputSchema.NUMBER, Page::offset)
                    .with("total", OutputSchema.NUMBER, Page::total)
                    .withText(InvitationCommands::text));

    private static final OutputFields<Created> LABELLED =
            OutputFields.of(fields -> fields.optional("Link", "link", OutputSchema.TEXT, Created::link)
                    .with("For XMPP apps", "uri", OutputSchema.TEXT, Created::uri)
                    .optional(
                            "Account",
                            "jid",
                            OutputSchema.TEXT,
                            created -> created.listed().invitation().account())
                    .optional(
                            "Groups",
                            "groups",
                            OutputSchema.column(OutputSchema.TEXT),
                            created -> created.listed().groups().isEmpty()
                                    ? null
                                    : created.listed().groups())
                    .with(
                            "Valid until",
                            "expires",
                            OutputSchema.TEXT,
                            created -> created.listed().invitation().expires())
                    .with(
                            "ID",
                            "id",
                            OutputSchema.TEXT,
                            created -> created.listed().stored().id())
                    .optional("qr", OutputSchema.TEXT, Created::qr));

    private static final OutputFields<Created> CREATED = LABELLED.withText(
            created -> LABELLED.text(created) + (created.qr() == null ? "" : QrCodeText.blocks(created.qr())));

    private static final OutputFields<Boolean> POLICY = OutputFields.of(fields ->
            fields.with("Who may invite new users", "policy", OutputSchema.TEXT, users -> users ? "users" : "admins"));

    private final NodeContext node;
    private final Cluster cluster;
    private final InvitationStore store;
    private final GroupStore groups;
    private final Function<String, @Nullable String> origin;

    /** @param origin returns the origin of the landing page for a domain, or null if HTTPS is off */
    InvitationCommands(NodeContext node, InvitationStore store, Function<String, @Nullable String> origin) {
        this.node = node;
        this.cluster = node.cluster();
        this.store = store;
        this.groups = new GroupStore(cluster);
        this.origin = origin;
    }

    static List<CommandDefinition<InvitationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp user reset",
                        "<jid> [--valid TIME] [--qr]",
                        "prints a link with which a user chooses a new password; it works once, by default for 1d",
                        CREATED,
                        InvitationCommands::reset),
                CommandDefinition.change(
                        "xmpp invite add",
                        "[<jid>] [--domain DOMAIN] [--groups NAMES] [--note TEXT] [--valid TIME] [--qr]",
                        "prints a link that creates one account, by default within 7d; --groups: separated by commas, and created if missing",
                        CREATED,
                        InvitationCommands::add),
                CommandDefinition.readOnly(
                        "xmpp invite list",
                        "[--search TEXT] [--limit COUNT] [--offset COUNT]",
                        "lists the open invitation and reset links, without their tokens",
                        PAGE,
                        InvitationCommands::list),
                CommandDefinition.change(
                        "xmpp invite revoke",
                        "<id>",
                        "revokes an invitation or reset link, given by its ID or its account",
                        InvitationCommands::revoke),
                CommandDefinition.readOnly(
                        "xmpp invite policy",
                        "",
                        "shows who may invite new users from an XMPP client",
                        POLICY,
                        InvitationCommands::policy),
                CommandDefinition.change(
                        "xmpp invite policy set",
                        "<admins|users>",
                        "sets who may invite new users from an XMPP client; every user may invite contacts",
                        POLICY,
                        InvitationCommands::setPolicy));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.value(
                        "invite-policy",
                        SettingType.choice("admins", "users"),
                        tables -> InvitationStore.USERS_MAY_INVITE.isSet(tables) ? "users" : "admins")
                .change("xmpp invite policy set <invite-policy>")
                .withAccess(access -> access.grant("invite-policy", "admins")));
    }

    private Created add(ConsoleRequest request) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String typed = request.argumentOrNull(0);
        String chosen = request.option("--domain");
        String domain = chosen == null ? node.settings().domain() : DomainArguments.canonical(chosen);
        if (domain == null) {
            throw new ConsoleException("the server has no domain; set one with \"xmpp domain <domain>\" first");
        }
        String account = typed == null ? null : account(typed, domain);
        if (account != null) {
            String own = BareJid.of(account).domain();
            if (chosen != null && !own.equals(domain)) {
                throw new ConsoleException(account + " is not in the domain that --domain names; omit one of them");
            }
            domain = own;
        }
        if (!node.settings().domainNames().contains(domain)) {
            throw new ConsoleException("this server does not serve the domain " + domain + "; \"xmpp multi_domain add "
                    + domain + "\" adds it");
        }
        String note = Objects.requireNonNullElse(request.option("--note"), "");
        if (note.length() > MAX_NOTE_CHARS) {
            throw new ConsoleException("--note may have at most " + MAX_NOTE_CHARS + " characters");
        }
        Instant expires = expiry(request, InvitationStore.DEFAULT_LIFETIME);
        AdministratorCredential creator = creator(request);
        try {
            store.check(new Invitation(Kind.ACCOUNT, domain, account, null, List.of(), note, expires, creator));
            return issue(
                    request,
                    new Invitation(
                            Kind.ACCOUNT, domain, account, null, groupIds(request, account), note, expires, creator));
        } catch (AccountException refused) {
            throw new ConsoleException(refused.category(), refused.operatorMessage(), refused);
        }
    }

    /** Returns the IDs of the groups that the request names. It creates the missing ones after it has checked all names. */
    private List<String> groupIds(ConsoleRequest request, @Nullable String account)
            throws ConsoleException, AccountException {
        String option = request.option("--groups");
        List<String> names = option == null ? List.of() : List.of(option.split(",", -1));
        if (names.size() > MAX_GROUPS) {
            throw new ConsoleException("--groups may name at most " + MAX_GROUPS + " groups");
        }
        for (String name : names) {
            Group group = groups.find(name);
            if (group == null) {
                GroupStore.checkedName(name);
            } else {
                groups.requireVacancy(group, invitedTo(group, account));
            }
        }
        Set<String> ids = new LinkedHashSet<>();
        for (String name : names) {
            Group group = groups.find(name);
            if (group == null) {
                group = Await.done(groups.add(name, "", true), Await.CHANGE_TIMEOUT);
                request.progress("created the group " + group.name() + ", whose members are each other's contacts");
            }
            ids.add(group.id());
        }
        return List.copyOf(ids);
    }

    /** Counts the open invitations to a group, except the one that a new invitation for the account replaces. */
    private int invitedTo(Group group, @Nullable String account) {
        return (int) store.list().stream()
                .map(Stored::invitation)
                .filter(open -> open.groups().contains(group.id()))
                .filter(open -> account == null || !account.equals(open.account()))
                .count();
    }

    private Created reset(ConsoleRequest request) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String jid = account(request.argument(0), node.settings().domain());
        Accounts accounts = node.accounts();
        if (!accounts.isRegistered(jid)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    accounts.exists(jid)
                            ? GuestAccounts.refusal(jid)
                            : "there is no account " + jid + "; \"xmpp invite add " + jid + "\" invites a new user");
        }
        if (new ExternalAccountStore(cluster.tables()).activeLink(jid) != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "the LDAP directory manages the password of " + jid + "; reset it there");
        }
        if (new IdentityLinkStore(cluster.tables()).find(jid) != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, jid + " signs in through the OpenID provider and has no password to reset");
        }
        if (accounts.status(jid).isBlocked(node.timers().now())) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "account " + jid + " is disabled; run \"xmpp user enable " + jid + "\" first");
        }
        Invitation.Issuer issuer = store.issuer(jid, accounts.revocations().issue(jid, ""));
        Instant expires = expiry(request, DEFAULT_RESET_LIFETIME);
        return issue(
                request,
                new Invitation(
                        Kind.RESET, BareJid.of(jid).domain(), jid, issuer, List.of(), "", expires, creator(request)));
    }

    private @Nullable AdministratorCredential creator(ConsoleRequest request) throws ConsoleException {
        String caller = request.caller();
        if (caller == null) {
            return null;
        }
        AdministratorCredential creator = AdministratorCredential.of(cluster.tables(), node.accounts(), caller);
        if (creator.isRevoked(cluster.tables(), node.accounts())) {
            throw new ConsoleException(
                    ErrorCategory.FORBIDDEN,
                    "no link was created, because " + caller + " has just been disabled or deleted");
        }
        return creator;
    }

    private Created issue(ConsoleRequest request, Invitation invitation) throws ConsoleException {
        String account = invitation.account();
        Stored earlier = account == null ? null : store.forAccount(account);
        Issued issued = Await.appliedEverywhere(cluster, store.issue(invitation, node.random()));
        if (earlier != null) {
            request.progress("the earlier link " + earlier.id() + " for " + account + " no longer works");
        }
        String base = origin.apply(invitation.domain());
        if (base == null) {
            request.progress(
                    "this node does not serve HTTPS, so there is no web link; only an XMPP app with XEP-0445 can use this one");
        }
        String uri = invitation.uri(issued.token());
        String link = base == null ? null : InvitationRoute.link(base, issued.token());
        return new Created(
                listed(issued.stored()),
                link,
                uri,
                request.has("--qr") ? QrCodeText.rows(link == null ? uri : link) : null);
    }

    private Page list(ConsoleRequest request) throws ConsoleException {
        String search = PageOptions.search(request).toLowerCase(Locale.ROOT);
        int limit = PageOptions.limit(request, DEFAULT_PAGE_LINKS, InvitationStore.MAX_INVITATIONS);
        int offset = PageOptions.offset(request);
        ReadBarrier.await(cluster, request);
        List<Listed> matches = store.list().stream()
                .map(this::listed)
                .filter(listed -> line(listed).toLowerCase(Locale.ROOT).contains(search))
                .toList();
        return new Page(matches.stream().skip(offset).limit(limit).toList(), offset, matches.size());
    }

    private Confirmation revoke(ConsoleRequest request) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String typed = request.argument(0);
        Stored stored = store.list().stream()
                .filter(each -> each.id().equalsIgnoreCase(typed))
                .findFirst()
                .orElse(null);
        if (stored == null) {
            stored = store.forAccount(account(typed, node.settings().domain()));
        }
        if (stored == null
                || !Await.appliedEverywhere(
                                cluster,
                                cluster.tables()
                                        .commit(InvitationStore.consume(Change.of(), stored)
                                                .build()))
                        .applied()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no open link " + typed
                            + "; it may have been used; \"xmpp invite list\" shows the open ones");
        }
        return Confirmation.of("link " + stored.id() + " revoked");
    }

    private boolean policy(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return InvitationStore.USERS_MAY_INVITE.isSet(cluster.tables());
    }

    private boolean setPolicy(ConsoleRequest request) throws ConsoleException {
        boolean users = request.argument(0).equals("users");
        if (!users && !request.argument(0).equals("admins")) {
            throw new ConsoleException("the policy must be admins or users");
        }
        Await.appliedEverywhere(cluster, InvitationStore.USERS_MAY_INVITE.set(cluster.tables(), users ? true : null));
        return users;
    }

    private Listed listed(Stored stored) {
        return new Listed(
                stored,
                stored.invitation().groups().stream()
                        .map(groups::byId)
                        .filter(Objects::nonNull)
                        .map(Group::qualifiedName)
                        .toList());
    }

    private Instant expiry(ConsoleRequest request, Duration fallback) throws ConsoleException {
        String valid = request.option("--valid");
        Duration lifetime = valid == null ? fallback : TimeArgument.parseDuration(valid, MAX_LIFETIME);
        if (lifetime.toSeconds() < 1) {
            throw new ConsoleException("--valid must be at least 1s");
        }
        return store.expiryAfter(lifetime);
    }

    /** Returns the bare JID for an address, or for a user name in the domain. */
    private static String account(String typed, @Nullable String domain) throws ConsoleException {
        try {
            return CredentialNormalizer.bareJid(UserNameArguments.complete(typed, domain));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    private static @Nullable String inviter(Invitation invitation) {
        Invitation.Issuer issuer = invitation.issuer();
        return issuer == null || invitation.kind() == Kind.RESET ? null : issuer.jid();
    }

    private static String line(Listed listed) {
        Invitation invitation = listed.invitation();
        String account = Objects.requireNonNullElse(invitation.account(), "any name at " + invitation.domain());
        String inviter = inviter(invitation);
        return listed.stored().id() + ": "
                + switch (invitation.kind()) {
                    case RESET -> "new password for " + account;
                    case CONTACT -> "new contact";
                    case ACCOUNT, CONTACT_OR_ACCOUNT -> "new account, " + account;
                }
                + (inviter == null ? "" : ", from " + inviter)
                + (listed.groups().isEmpty() ? "" : ", joins " + String.join(" and ", listed.groups()))
                + ", until " + invitation.expires()
                + (invitation.note().isEmpty() ? "" : " (" + invitation.note() + ")");
    }

    private static String text(Page page) {
        if (page.links().isEmpty()) {
            return "no open links; create one with \"xmpp invite add\"\n";
        }
        return page.links().stream()
                        .map(listed -> TerminalEscaper.of(line(listed)) + "\n")
                        .collect(Collectors.joining())
                + PageOptions.continuation(page.offset(), page.links().size(), page.total());
    }
}

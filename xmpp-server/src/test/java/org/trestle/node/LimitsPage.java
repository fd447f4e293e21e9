package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.HeapPlan;
import org.trestle.base.budget.Limit;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRoute;
import org.trestle.operations.web.UnknownStateRoute;
import org.trestle.testing.GeneratedPage;
import org.trestle.testing.Repository;
import org.trestle.xmpp.feature.DeclaredHandler;

/** Generates the limits page from the declarations. */
final class LimitsPage {
    /** At least one path of each HTTP route. A route only says whether it serves a given path. */
    private static final List<String> PATHS = List.of(
            "/",
            "/.well-known/acme-challenge/…",
            "/.well-known/host-meta",
            "/api/invite/accept",
            "/api/join",
            "/api/join/identity",
            "/api/login",
            "/api/openapi.json",
            "/api/probe/report",
            "/api/relays",
            "/api/relays/report",
            "/api/sso/passwords",
            "/api/v1/…",
            "/api/v2/…",
            "/http-bind",
            "/join",
            "/metrics",
            "/sso/callback",
            "/upload/…",
            "/xmpp-websocket",
            "/health/live",
            "/health/ready",
            "/health/member");

    private LimitsPage() {}

    static GeneratedPage generate() {
        GeneratedPage page = new GeneratedPage("limits.md", "Limits", """
                A node charges all work to a *principal*, by what the work costs: a read is charged the data that it loads and the time that
                it takes, not the size of the request. [Limits by feature](#limits-by-feature) has the sizes and counts of each feature.
                """);
        page.section("Principals").text("""
                An identity that costs nothing shares the allowance of something that does. A *network* is an IPv4 address or an IPv6 /64. A
                *registrable domain* is a public suffix and one more label, such as `example.co.uk` with all its subdomains.
                """);
        page.row("Class", "Who", "Shares its allowance with", "Class may hold", "Refused when a budget is fuller than");
        for (PrincipalClass type : PrincipalClass.values()) {
            page.row(
                    type.name().charAt(0) + type.name().substring(1).toLowerCase(Locale.ROOT),
                    type.description(),
                    type.sharesWith(),
                    type.totalOf(100) + " %",
                    type.priority().shareOf(100) + " %");
        }
        page.text("""
                Three mechanisms enforce the limits, on each node separately:

                - A [budget](#budgets) limits what is held at one time. A principal may hold as much as is still free for its class, so the
                  largest consumer is refused first. Budgets that cannot refuse *shed* their largest consumer: they end or disconnect it.
                - A [rate limit](#rates) allows a burst and then a steady rate. An attempt that may fail is counted before it is checked.
                - The store gives each class an equal share of its time, serves a class's principals in turn, and drops the reads of closed sessions.
                """);
        page.section("Budgets").text("""
                Each budget has the metrics `budget_used`, `budget_limit` and `budget_refused_total`, with its name in the label `budget`. The
                alarm `budgetExhausted` is active while a budget is at least 80 % full, and for one minute after it has refused or shed a consumer.
                """);
        page.text("""
                In the smallest supported heap, 256 MiB, all budgets below can be full at once and still leave %d MiB for the node itself. In a larger
                heap, they can all be full while the replicated state uses at most a tenth of the heap. A budget without a size is part of another
                one, limits a disk or direct memory, or counts connections and allocations, whose own objects are not included.
                """.formatted(HeapPlan.FIXED_BYTES >> 20));
        List<HeapPlan> plans = Stream.of(256L, 512L, 1024L, 4096L)
                .map(mib -> new HeapPlan(mib << 20))
                .toList();
        page.row("Budget", "Limits", "Set by", "MiB of a heap of 256 MiB", "512 MiB", "1 GiB", "4 GiB");
        page.sortedRows(Capabilities.budgets().stream()
                .map(resource -> Stream.concat(
                                Stream.of("`" + resource.id() + "`", resource.description(), setting(resource)),
                                plans.stream().map(plan -> mebibytes(resource.heapBytes(plan))))
                        .toArray(String[]::new))
                .toList());
        page.row(Stream.concat(
                        Stream.of("**Total**", "", ""),
                        plans.stream()
                                .map(plan -> mebibytes(Capabilities.budgets().stream()
                                        .mapToLong(resource -> resource.heapBytes(plan))
                                        .sum())))
                .toArray(String[]::new));
        page.section("Rates").text("""
                The table gives the defaults. After a burst, the allowance returns evenly during the refill time. A refusal is counted in
                `rate_refused_total`, and raises the alarm `limitReached`, which names the setting.
                """);
        page.row("Set by", "Counted", "Burst", "Refill time", "At the limit");
        page.sortedRows(Capabilities.rates().stream()
                .map(rate -> new String[] {
                    setting(rate),
                    rate.description(),
                    amount(rate.defaultLimit().burst()),
                    time(rate.defaultLimit().period()),
                    rate.refusal() + (rate.raisesAlarm() ? "" : " No alarm.")
                })
                .toList());
        page.section("Limits without a share per principal").text("""
                These limits protect accounts from free identities, but do not divide the remainder evenly.
                """);
        page.row("Limit", "What free identities can take", "What accounts keep");
        page.row("`sessions`", "70 % together, and 25 % from one network", "At least 20 %");
        page.row(
                "`turn-allocations`",
                "Their shares, by space but not by network. Static users, and credentials that other programs issue, count as call bridges.",
                "At least 20 %");
        page.row(
                "`upload-storage`",
                "Nothing; only registered accounts can upload",
                "Each account's quota, until the total is reached");
        page.text("""
                `routing-queues` and `presence-tracking` apply the shares above a quarter of the budget, so one account can hold a little more than half.
                A sender with at most 64 KiB in short queues, or with a few recipients of its presence, may exceed the share of its group.
                """);
        page.text("""
                The seats of a call go to participants in the order of their arrival, so one holder of the link can take them all. The owner can always
                enter a full call and [moderate it](../how-to/spaces.md#moderate-a-call). Use a waiting room from the start if a link is public.
                """);
        page.section("Requests").text("""
                An IQ request or a subscription is charged to its principal, and an HTTP request to its network, in the units of `trestle.rates.request-units`.
                Its most expensive resource decides the cost. Call bridges are exempt, available presence is charged but never refused, and messages cost no units.
                """);
        page.row("Resource", "Units");
        for (RequestCost cost : RequestCost.values()) {
            page.row(words(cost), Integer.toString(cost.units()));
        }
        return page;
    }

    /** Lists the policy of every handler and route, so that a change of one shows in a review. {@code FeatureAbuses} reads the list. */
    static GeneratedPage handlers(List<DeclaredHandler> handlers, List<HttpRoute> routes) {
        GeneratedPage page = new GeneratedPage(
                Repository.file("xmpp-server/src/test/resources/handlers.md"),
                "Handlers",
                "Each handler declares who may use it and its most expensive resource. It may refuse more senders than its rule does.\n");
        page.row("Handler", "Open to", "Cost", "Units");
        Map<List<String>, Set<String>> targets = new TreeMap<>(Comparator.comparing(Object::toString));
        for (DeclaredHandler handler : handlers) {
            if (handler instanceof DeclaredHandler.Request request) {
                String name =
                        "IQ " + words(request.type()) + " `" + request.name() + "` in `" + request.namespace() + "`";
                targets.computeIfAbsent(cells(name, handler.policy()), row -> new TreeSet<>())
                        .add(words(request.scope()));
            } else if (handler instanceof DeclaredHandler.PreAuthRequest request) {
                String name = "IQ `" + request.name() + "` in `" + request.namespace() + "`";
                targets.put(cells(name, handler.policy()), Set.of("before login"));
            } else if (handler instanceof DeclaredHandler.Nonza nonza) {
                String name = "Element `" + nonza.name() + "` in `" + nonza.namespace() + "`";
                targets.put(cells(name, handler.policy()), Set.of());
            } else if (handler instanceof DeclaredHandler.Subscriptions) {
                targets.put(cells("Presence subscriptions", handler.policy()), Set.of());
            } else if (handler instanceof DeclaredHandler.PresenceListener listener) {
                targets.put(cells("Available presence, for " + listener.name(), handler.policy()), Set.of());
            } else if (handler instanceof DeclaredHandler.Responses responses) {
                targets.put(cells("Responses with the ID `" + responses.prefix() + "-…`", handler.policy()), Set.of());
            } else if (handler instanceof DeclaredHandler.Service service) {
                targets.put(cells("Service `" + service.name() + "`", handler.policy()), Set.of());
            }
        }
        Map<HttpRoute, List<String>> paths = new HashMap<>();
        for (String path : PATHS) {
            routes.stream()
                    .filter(route -> route.serves(path))
                    .findFirst()
                    .ifPresent(route -> paths.computeIfAbsent(route, first -> new ArrayList<>())
                            .add("`" + path + "`"));
        }
        assertEquals(
                List.of(),
                routes.stream()
                        .filter(route -> !paths.containsKey(route) && !(route instanceof UnknownStateRoute))
                        .toList(),
                "add a path of each route to PATHS");
        paths.forEach((route, served) ->
                targets.put(cells("HTTP " + String.join(", ", served), route.policy()), Set.of()));
        targets.forEach((row, scopes) -> page.row(
                row.get(0) + (scopes.isEmpty() ? "" : " (" + String.join(", ", scopes) + ")"),
                row.get(1),
                row.get(2),
                row.get(3)));
        page.text("""
                The parentheses say where the request is sent: to the *server*, to the sender's own *account*, or to another account, of which the sender is a
                presence *subscriber* or a *stranger*. *Authenticated* includes remote users, *local* excludes them, and *registered* also excludes guests and anonymous users.
                """);
        return page;
    }

    private static List<String> cells(String name, HandlerPolicy policy) {
        return List.of(
                name,
                words(policy.access()),
                words(policy.cost()),
                Integer.toString(policy.cost().units()));
    }

    private static String setting(Limit limit) {
        return limit.setting().startsWith("trestle.")
                ? "`" + limit.setting() + "`"
                : limit.setting().replace('"', '`');
    }

    private static String words(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** Rounds down, as {@code xmpp cluster status} does, so that the page never promises more than the limit. */
    private static String mebibytes(long bytes) {
        return bytes == 0 ? "" : String.format(Locale.ROOT, "%,d", bytes >> 20);
    }

    /** Rates of bytes are declared in whole MiB, and no rate of events is that large. */
    static String amount(long amount) {
        return amount % (1 << 20) == 0 ? (amount >> 20) + " MiB" : String.format(Locale.ROOT, "%,d", amount);
    }

    static String time(Duration time) {
        long seconds = time.toSeconds();
        if (time.toMillisPart() != 0) {
            return time.toMillis() + " ms";
        }
        return seconds % 3600 == 0 ? seconds / 3600 + " h" : seconds % 60 == 0 ? seconds / 60 + " min" : seconds + " s";
    }
}

package org.trestle.feature.jitsi.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TokenClaimsTest {
    private static TokenClaims claims(String room, Object isPattern) {
        JwtClaims claims = Tokens.claims(room, 300);
        claims.setClaim("context", Map.of("room", Map.of("regex", isPattern)));
        return TokenClaims.of(Tokens.of(claims, "secret"));
    }

    @ParameterizedTest
    @CsvSource({
        "sales.*, sales, presales", ".*_daily, ops_daily, ops_daily2", "on.*n, onion, on", "Team-.*, team-a, teachers",
        "^room%-%d+$, room-12, room-", "[a-c%d]+x?, b7a, b7d", "[^x]%.%w, a.1, x.1", "Büro.*, b%c3%bcro%201, buro"
    })
    void aPatternMustMatchTheWholeName(String pattern, String allowed, String refused) {
        assertTrue(claims(pattern, true).allowsRoom(allowed));
        assertTrue(claims(pattern, "true").allowsRoom(allowed));
        assertFalse(claims(pattern, true).allowsRoom(refused));
        assertFalse(claims(pattern, false).allowsRoom(allowed));
    }

    @ParameterizedTest
    @ValueSource(strings = {"(a)", "a|b", "[a", "a%", "%D", "\\w", "a**", "a{1}", "[^]"})
    void otherSyntaxOpensNoMeeting(String pattern) {
        assertTrue(claims(pattern, true).hasUnsupportedPattern());
        assertFalse(claims(pattern, true).allowsRoom("a"));
    }

    @ParameterizedTest
    @CsvSource({"owner, true", "moderator, true", "teacher, true", "member, false", "student, false", "Owner, false"})
    void someAffiliationsMakeAModerator(String affiliation, boolean isModerator) {
        JwtClaims claims = Tokens.claims("*", 300);
        claims.setClaim("context", Map.of("user", Map.of("affiliation", affiliation)));
        assertEquals(isModerator, TokenClaims.of(Tokens.of(claims, "secret")).isModerator());
    }

    @Test
    void aLongNameCausesNoBacktracking() {
        assertFalse(claims("a*".repeat(100) + "b", true).allowsRoom("a".repeat(1000)));
    }

    @Test
    void aUserIdIsTheIdentityOfATokenWithoutAContext() {
        JwtClaims claims = Tokens.claims("*", 300);
        claims.unsetClaim("context");
        claims.setClaim("user_id", "7");
        assertTrue(TokenClaims.of(Tokens.of(claims, "secret"))
                .identity()
                .toString()
                .contains("<id>7</id>"));
    }
}

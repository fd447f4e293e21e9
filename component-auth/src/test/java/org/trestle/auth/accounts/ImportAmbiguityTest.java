package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An import never takes a password or an address from the wrong field. In the files below, ~ is a line break. */
final class ImportAmbiguityTest {
    private static final ServedDomains DOMAINS =
            ServedDomains.only(() -> Set.of("x", "branch")).withPrimary(() -> "x");

    private static ImportFile read(String text) throws AccountException {
        return ImportFile.read(text.replace('~', '\n').getBytes(StandardCharsets.UTF_8), DOMAINS);
    }

    private static List<String> accounts(ImportFile file) {
        return file.entries().stream()
                .map(entry -> entry.jid() + " " + entry.password())
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Email,Department~bob@x,Sales                          | heading in line 1 names no password column
            Staff~~Email;Password hint~bob@x;Sales                | heading in line 3 names no password column
            Email,Password (hashed)~bob@x,Sales                   | names no password column
            Sähköposti,Osasto~bob@x,Sales                         | line 1 contains no address
            ,Department~bob@x,Sales                               | line 1 contains no address
            Email~bob@x                                           | names no password column
            Exported by,al@x~Email,Department~bob@x,Sales         | heading in line 2 names no password column
            jid,password~al@x,one~Email,Department~bob@x,Sales    | line 3 is a second heading
            jid,Password,New password~bob@x,one,Sales             | columns 2 and 3
            Manager,Employee,Password~al@x,bob@x,Sales            | names no address column
            Username,Password,Email~al,one,al@x~bm,Sales,bob@x    | differ in line 3
            Email,Password,Login~bob@x,Sales,4711                 | columns 3 and 1
            User,Password,Email~bm@corp,Sales,bob@x               | columns 1 and 3
            SamAccountName,UserPrincipalName,Pwd~bm,bob@x,Sales   | columns 1 and 2
            uid,Contact,Password~bm,bob@x,Sales                   | names no address column
            al@x,one~Sales,bob@x                                  | line 2 has its address in the second column
            Staff, 2026~jid;password~bob;Sales                    | line 2 has another separator
            al@x,one~bob@x,"Sales                                 | line 2 has a quote that is not closed
            Username,Password,New Password~bob,one,Sales          | columns 2 and 3
            User ID,Username,Password~17,bob,Sales                | columns 2 and 1
            jid,password,Realm,Left on~bob,one,Sales,2024         | column 3 (Realm), column 4 (Left on); to ignore
            jid,,password~bob,Sales,one                           | column 2 (no heading)
            jid,password,New Primary Email [UPLOAD ONLY]~bob,one,al@x | column 3 (New Primary
            ~ ~,,~                                                | the file is empty
            Staff~jid,password~                                   | a heading but no users
            """)
    void anAmbiguousFileStopsTheImport(String text, String expected) {
        String message = String.valueOf(
                assertThrows(AccountException.class, () -> read(text)).getMessage());
        assertTrue(message.contains(expected), message);
        assertFalse(message.contains("Sales"), message);
    }

    @Test
    void anUnreadableHeadingStopsTheImport() {
        byte[] file = "Email,Département\nbob@x,Sales".getBytes(Charset.forName("windows-1252"));
        Exception refused = assertThrows(AccountException.class, () -> ImportFile.read(file, DOMAINS));
        assertTrue(String.valueOf(refused.getMessage()).contains("not UTF-8"), refused.getMessage());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Manager,Email,Password~al@x,bob@x,one",
                "Email,JID,Password~al@x,bob@x,one",
                "Username,Email,Password~bob,bob@x,one",
                "Person,Password~bob@x,one",
                "address,password~bob,one",
                "Address,Email,Password~Oslo,bob@x,one",
                "Password hint,Email,Initial password~Sales,bob@x,one",
                "First Name [Required],Email Address [Required],Password [Required]~Bob,bob@x,one",
                "version:v1.0~User name [userPrincipalName] Required,Initial password [passwordProfile] Required~bob@x,one",
                "Exported by,al@x~~jid,password~bob@x,one",
                "Account,Login details~jid,password~bob@x,one~jid,password",
                "帳號,密碼~bob@x,one",
                "usuario,contrasen\u0303a~bob@x,one",
                "jid,password,password~bob@x,one,one",
                "jid,password,name~bob@x,one",
                "jid,password,ignore Realm,ignore host~bob,one,Sales,branch",
                "jid,password,ignore New password~bob,one,two",
                "jid,Realm,password,enabled~bob,,one,~jid,Realm,password,enabled",
                "user,host,password~bob,X,one~user,host,password",
                "jid,domain,password~bob@x,x,one",
                "username,server_host,password,serverkey,salt,iterationcount,created_at~bob,x,one,,,0,2024-05-02",
                "Name,GivenName,Surname,Enabled,SamAccountName,UserPrincipalName,SID,Password~B,B,B,True,bob,bob@x,S-1,one",
                "Email Address [Required],Password [Required],Status [READ ONLY],2sv Enrolled [READ ONLY]~bob@x,one,Active,False",
                "Name [displayName] Required,User name [userPrincipalName] Required,Initial password [passwordProfile] Required,"
                        + "Block sign in (Yes/No) [accountEnabled] Required,First name [givenName]~B,bob@x,one,No,B",
                "jid,name,password~bob@x,Bob,one,",
                "jid,password,notes~bob@x,one,\"ask~al@x\""
            })
    void findsTheColumnsByName(String text) throws Exception {
        ImportFile file = read(text);
        assertEquals(List.of(), file.errors());
        assertEquals(List.of("bob@x one"), accounts(file));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jid,name,password,phone~al@x,Al,one,~bob@x,Berg, Bob,two, | found 5 fields, but the heading has 4
            jid,name,password,unit~al@x,Al,one,IT~bob@x,two,Sales     | found 3 fields, but the heading has 4
            jid,password,name~al@x,one,Al~bob@x,two,"Bob~cy@x,six,Cy" | close its quote
            bob@x,two~jid,password~al@x,one                           | above the heading in line 2
            al@x,one~bob@x,                                           | the password is empty
            jid,password,name~al,one,Al~bob,,Bob                      | the password is empty
            user,host,password~al,x,one~bob,partner,two               | domain
            user,host,password~al,x,one~bob,,two                      | column 2 (host) is empty
            jid,domain,password~al@x,,one~bob@x,branch,two            | contradicts
            user,password,salt,iterationcount~al,one,,0~bob,two,c2E=,4096 | column 3 (salt) shows that the password is a hash
            jid,password,Password Hash Function [UPLOAD ONLY]~al,one,~bob,two,SHA-1 | is a hash
            jid,password,New Status [UPLOAD ONLY]~al,one,~bob,two,Suspended | may log in
            jid,password,Block sign in (Yes/No) [accountEnabled] Required~al,one,No~bob,two,Yes | may log in
            jid,password,Enabled~al,one,True~bob,two,False            | may log in
            jid,password,active~al,one,x~bob,two,                     | may log in
            jid,password,disabled~al,one,0~bob,two,2024-05-02         | may log in
            al@x,one~bob@x,al@x                                       | both fields are addresses
            al@x,one~#bob@x,two                                       | CSV has no comments
            al@x,one~Bob Berg,two                                     | field 1 is no user@domain
            al@x,one~CORP\\bob,two                                    | field 1 is no user@domain
            Email,Password~al@x,one~none,two                          | need the heading jid,password
            al@x,one~bob@x,#NAME?                                     | error value
            al@x;one~bob@x;1,23457E+11                                | rounded
            al@x,one~bob@x,="007"                                     | formula
            al@x,one~bob@x,****                                       | masked
            al@x,one~bob@x,two\u200E                                  | invisible character
            al@x,one~bob@x,\u200F"two"                                | invisible character
            al@x,one~bob@x,NULL                                       | placeholder
            al@x,one~bob@x,“two”                                      | typographic
            al@x,one~bob@x,$2y$10$abcdefghijklmnopqrstuv              | hash
            al@x,one~bob@x,{SSHA}abcdefghijklmnopqrstuv               | hash
            al@x,one~bob@x,lÃ\u00A0-bas                                | Windows-1252
            al@x,one~bob@x,GrÃ¼ÃŸe                                    | Windows-1252
            """)
    void aDamagedRowIsSkippedWithItsCause(String text, String expected) throws Exception {
        ImportFile file = read(text);
        assertEquals(List.of("al@x one"), accounts(file));
        assertEquals(1, file.refused());
        assertTrue(
                file.errors().get(0).reason().contains(expected), file.errors().toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"007", "#1-fan", "=a+b", "$1$2$3", "1E5", "p@ss", "SÃO", "*star*", "password"})
    void unusualPasswordsAreKept(String password) throws Exception {
        assertEquals(List.of("bob@x " + password), accounts(read("bob@x," + password)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bob,secret                     | bob@x secret
            Bob,one~al,p@ss                | bob@x one, al@x p@ss
            al@x,one~bob,secret            | al@x one, bob@x secret
            jid,password~bob,one           | bob@x one
            bob,Password1!~user2,two       | bob@x Password1!, user2@x two
            user,password~user1,password1  | user1@x password1
            Password;Name;Login~one;B;bob  | bob@x one
            """)
    void aNameWithoutADomainIsInThePrimaryOne(String text, String expected) throws Exception {
        ImportFile file = read(text);
        assertEquals(List.of(), file.errors());
        assertEquals(expected, String.join(", ", accounts(file)));
    }

    @Test
    void aDomainColumnKeepsNamesakesApart() throws Exception {
        assertEquals(
                List.of("kim@branch one", "kim@x two"), accounts(read("user,host,password~kim,Branch,one~kim,x,two")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            al@x,one~bob@x,                  | bob@x
            jid,password~al,one~bob,NULL     | bob@x
            jid,password~al,one~bob@far,two  | bob@far
            jid,password~al,one~se@cret,b@x  |
            al@x,one~se@cret,bob             |
            al@x,one~secret                  |
            """)
    void thePreviewNamesASkippedAddressUnlessItMayBeAPassword(String text, String expected) throws Exception {
        ImportPreview.RowAction row =
                read(text).preview(jid -> false, false).rows().getLast();
        assertEquals(ImportPreview.Action.REFUSE, row.action());
        assertEquals(expected, row.jid());
    }

    @Test
    void readsUtf32() throws Exception {
        for (String encoding : List.of("UTF-32LE", "UTF-32BE")) {
            byte[] file = "\uFEFFbob@x,one".getBytes(Charset.forName(encoding));
            assertEquals(List.of("bob@x one"), accounts(ImportFile.read(file, DOMAINS)));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Username,Email,Password~Bob,bob@x,one",
                "Username,Email,Password~CORP\\bob,bob@x,one",
                "Username,Email,Password~bob@corp,bob@x,one",
                "Username,Email,Password~,bob@x,one",
                "Username,Email,Password~bob@x,robert@x,one",
                "User,Email,Password~Bob Miller,bob@x,one",
                "User ID,Email,Password~17,bob@x,one",
                "Username,jid,Password~bm,bob@x,one"
            })
    void aColumnOfNamesThatLeavesNoDoubtIsAccepted(String text) throws Exception {
        assertEquals(List.of("bob@x one"), accounts(read(text)));
    }
}

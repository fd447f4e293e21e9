package org.trestle.auth.ldap;

/** A user's names and photo. A missing value is empty. The array must not be modified. */
public record LdapUserProfile(String fullName, String givenName, String familyName, byte[] photo) {}

/**
 * Validates user names, passwords and bare JIDs, and converts them to canonical form (RFC 7622, RFC 8265). Imports no
 * other Trestle package.
 */
@NullMarked
package org.trestle.base.prep;

import org.jspecify.annotations.NullMarked;

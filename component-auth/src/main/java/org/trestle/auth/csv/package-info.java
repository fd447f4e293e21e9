/**
 * Parses text and CSV files as people, spreadsheets and Windows save them, and detects the encoding, the separator and
 * the columns. Nothing depends on the locale, and no message quotes a field, which may be a password. Imports no other
 * Trestle package.
 */
@NullMarked
package org.trestle.auth.csv;

import org.jspecify.annotations.NullMarked;

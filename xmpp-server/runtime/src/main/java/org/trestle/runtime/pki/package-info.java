/** Reads, checks and creates keys and certificates, and keeps their files. */
@NullMarked
package org.trestle.runtime.pki;

import org.jspecify.annotations.NullMarked;

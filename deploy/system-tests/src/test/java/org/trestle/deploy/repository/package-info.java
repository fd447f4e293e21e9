/** Tests of the repository's scripts, and of rules that span all modules. */
@NullMarked
package org.trestle.deploy.repository;

import org.jspecify.annotations.NullMarked;

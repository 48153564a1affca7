/* The types and constants of x86-64. See ../processor.h. */
#pragma once
#include <linux/audit.h>
#include <sys/user.h>

#define AUDITED_PROCESSOR AUDIT_ARCH_X86_64
#define VDSO_PREFIX "__vdso_"

enum { PAGE_BYTES_MAX = 4096, CALL_INSTRUCTION = 0x050f, CALL_INSTRUCTION_BYTES = 2, EXTRA_REGISTER_SETS = 1 };

typedef struct user_regs_struct register_values;

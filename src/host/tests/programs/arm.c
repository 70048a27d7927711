// Prints what an ARM64 CPU would tell a program about the real world.
#include <stdio.h>
#include <sys/auxv.h>
#include <unistd.h>

int main(void) {
    unsigned long count, frequency;
    register unsigned long pointer __asm__("x17") = 0x1000;
    // Signs x17. CPUs that cannot do that ignore the instruction.
    __asm__ volatile("hint 8" : "+r"(pointer));
    printf("pointer %lx\n", pointer);
    printf("fp %d, rng %d\n", !!(getauxval(AT_HWCAP) & HWCAP_FP), !!(getauxval(AT_HWCAP2) & HWCAP2_RNG));
    sleep(3);
    __asm__ volatile("mrs %0, cntvct_el0; mrs %1, cntfrq_el0" : "=r"(count), "=r"(frequency));
    printf("%lu ms at %lu Hz\n", count / (frequency / 1000), frequency);
}

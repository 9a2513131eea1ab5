# The boot sector: loads the rest of the program, enters 64-bit mode, and calls `main`.
.section .boot, "awx"
.code16
.global boot
boot:
    xorw %ax, %ax
    movw %ax, %ds
    movw %ax, %es
    movw %ax, %ss
    movw $0x7c00, %sp
    cld

    # The BIOS has left the drive's number in %dl.
    movw $load_request, %si
    movb $0x42, %ah
    int $0x13
    cli
    jc halt

    # Three page tables at 0x1000 map the first 2 MiB. The interrupt table follows them.
    movw $0x1000, %di
    movw $0x2000, %cx
    xorw %ax, %ax
    rep stosw
    movw $0x2003, 0x1000
    movw $0x3003, 0x2000
    movw $0x0083, 0x3000
    movl $0x1000, %eax
    movl %eax, %cr3

    # The timer has vector 8, and a spurious interrupt 15. All other interrupts are masked.
    movw $0x4080, %di
    movw $8, %cx
gate:
    movw $interrupt, (%di)
    movw $8, 2(%di)
    movw $0x8e00, 4(%di)
    addw $16, %di
    loop gate
    movb $0xfe, %al
    outb %al, $0x21
    lidt interrupt_table

    # PAE and SSE; long mode; paging and protection.
    movl $0x620, %eax
    movl %eax, %cr4
    movl $0xc0000080, %ecx
    rdmsr
    orw $0x100, %ax
    wrmsr
    lgdt segment_table
    movl $0x80000013, %eax
    movl %eax, %cr0
    ljmp $8, $long_mode

halt:
    hlt
    jmp halt

.code64
long_mode:
    movl $0x80000, %esp
    call main

interrupt:
    pushq %rax
    movb $0x20, %al
    outb %al, $0x20
    popq %rax
    iretq

.balign 8
segments:
    .quad 0, 0x00209a0000000000
segment_table:
    .word 15
    .long segments
interrupt_table:
    .word 255
    .long 0x4000
load_request:
    .word 16, further_sectors, 0, 0x7e0
    .quad 1

.org 510
    .word 0xaa55

# The compiler expects these of a C library.
.text
.global memmove, memcpy, memset, memcmp, bcmp
memmove:
    cmpq %rsi, %rdi
    jbe memcpy
    movq %rdi, %rax
    movq %rdx, %rcx
    leaq -1(%rdi, %rdx), %rdi
    leaq -1(%rsi, %rdx), %rsi
    std
    rep movsb
    cld
    ret
memcpy:
    movq %rdi, %rax
    movq %rdx, %rcx
    rep movsb
    ret
memset:
    movq %rdi, %r8
    movl %esi, %eax
    movq %rdx, %rcx
    rep stosb
    movq %r8, %rax
    ret
memcmp:
bcmp:
    xorl %eax, %eax
    movq %rdx, %rcx
    repe cmpsb
    je equal
    sbbl %eax, %eax
    orl $1, %eax
    negl %eax
equal:
    ret

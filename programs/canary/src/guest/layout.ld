/* The BIOS loads the first sector to 0x7c00, and that loads the others behind it. */
ENTRY(boot)
SECTIONS {
    . = 0x7c00;
    .program : {
        KEEP(*(.boot))
        *(.text .text.* .rodata .rodata.* .data .data.* .got .got.*)
    }
    further_sectors = (. - 0x7c00 + 511) / 512 - 1;
    ASSERT(further_sectors < 128, "one call of the BIOS loads 127 sectors at most")

    .bss : { *(.bss .bss.*) }
    ASSERT(SIZEOF(.bss) == 0, "nothing clears the guest's static variables")
    /DISCARD/ : { *(.eh_frame .eh_frame_hdr .gcc_except_table* .note.* .comment) }
}

#include "go_asm.h"
#include "textflag.h"

// COPY restores 64 bytes, which is a margin or a quarter of a card.
#define COPY(AT, OFFSET) \
	VMOVDQU OFFSET(SI)(AT*1), Y2      \
	VMOVDQU (OFFSET+32)(SI)(AT*1), Y3 \
	VMOVDQU Y2, OFFSET(DI)(AT*1)      \
	VMOVDQU Y3, (OFFSET+32)(DI)(AT*1)

// func restoreCardsAVX2(cards, data, snapshot []byte)
TEXT ·restoreCardsAVX2(SB), NOSPLIT, $0-72
	MOVQ  cards_base+0(FP), R8
	MOVQ  cards_len+8(FP), R9
	MOVQ  data_base+24(FP), DI
	MOVQ  data_len+32(FP), R10
	MOVQ  snapshot_base+48(FP), SI
	SUBQ  $const_cardBytes, R10    // the address of the last card
	VPXOR Y0, Y0, Y0

group: // the 64 cards from R9
	SUBQ      $64, R9
	JLT       done
	VMOVDQU   (R8)(R9*1), Y1
	VPOR      32(R8)(R9*1), Y1, Y2
	VPTEST    Y2, Y2
	JEQ       group
	VPCMPEQB  32(R8)(R9*1), Y0, Y2
	VPCMPEQB  Y1, Y0, Y1
	VPMOVMSKB Y2, AX
	VPMOVMSKB Y1, BX
	SHLQ      $32, AX
	ORQ       BX, AX
	NOTQ      AX                   // a bit for each marked card
	VMOVDQU   Y0, (R8)(R9*1)
	VMOVDQU   Y0, 32(R8)(R9*1)

card:
	BSFQ AX, BX
	ADDQ R9, BX
	SHLQ $const_cardShift, BX
	COPY(BX, 0)
	COPY(BX, 64)
	COPY(BX, 128)
	COPY(BX, 192)
	TESTQ BX, BX
	JEQ   above
	COPY(BX, -64)

above:
	CMPQ BX, R10
	JEQ  next
	COPY(BX, 256)

next:
	LEAQ -1(AX), BX
	ANDQ BX, AX
	JNE  card
	JMP  group

done:
	VZEROUPPER
	RET
